import type { EmailTemplates } from './templates.ts'

const dateFormat = new Intl.DateTimeFormat('de', { dateStyle: 'long', timeStyle: 'long' })

const taxNotes = {
  included: 'Alle Preise enthalten die Mehrwertsteuer.\n',
  none: 'Es wird keine Umsatzsteuer berechnet.\n',
  listed: '',
}

export const germanTemplates: EmailTemplates = {
  adjustmentTitles: new Map([
    ['Discount', 'Rabatt'],
    ['Tax', 'Steuer'],
    ['Payment difference', 'Zahlungsdifferenz'],
  ]),
  confirmation: ({ number, storeName, lines, total, tax, link, footer }) => ({
    subject: `Ihre Bestellung ${number} bei ${storeName}`,
    text: `Vielen Dank! Ihre Bestellung ${number} ist bezahlt.

${lines.join('\n')}
Gesamtbetrag: ${total}
${taxNotes[tax]}
Über diesen Link können Sie den Bestellstatus abrufen oder den Vertrag widerrufen:
${link}

${footer}
`,
  }),
  withdrawalReceipt: ({ number, storeName, lines, total, footer }, { name, at }) => ({
    subject: `Wir haben Ihren Widerruf zur Bestellung ${number} erhalten`,
    text: `${name === '' ? 'Sie haben' : `${name} hat`} den Vertrag über die Bestellung ${number} bei ${storeName} widerrufen.
Die Erklärung ist am ${dateFormat.format(new Date(at))} bei uns eingegangen.

${lines.join('\n')}
Gesamtbetrag: ${total}

${footer}
`,
  }),
}
