import type { LetterWords } from './en.ts'

const day = new Intl.DateTimeFormat('de', { dateStyle: 'long', timeStyle: 'long' })

export const de: LetterWords = {
  confirmation: ({ number, store, lines, total, hasVAT, link }, foot) => ({
    subject: `Ihre Bestellung ${number} bei ${store}`,
    text: `Vielen Dank! Ihre Bestellung ${number} ist bezahlt.

${lines.join('\n')}
Gesamtbetrag: ${total}
${hasVAT ? 'Alle Preise enthalten die Mehrwertsteuer.' : 'Es wird keine Umsatzsteuer berechnet.'}

Über diesen Link können Sie den Bestellstatus abrufen oder den Vertrag widerrufen:
${link}

${foot}
`,
  }),
  receipt: ({ number, store, lines, total }, { name, at }, foot) => ({
    subject: `Wir haben Ihren Widerruf zur Bestellung ${number} erhalten`,
    text: `${name === '' ? 'Sie haben' : `${name} hat`} den Vertrag über die Bestellung ${number} bei ${store} widerrufen.
Die Erklärung ist am ${day.format(new Date(at))} bei uns eingegangen.

${lines.join('\n')}
Gesamtbetrag: ${total}

${foot}
`,
  }),
}
