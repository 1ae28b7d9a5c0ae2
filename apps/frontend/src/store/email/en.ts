import type { EmailTemplates } from './templates.ts'

const dateFormat = new Intl.DateTimeFormat('en', { dateStyle: 'long', timeStyle: 'long' })

const taxNotes = { included: 'The prices include VAT.\n', none: 'No VAT is charged.\n', listed: '' }

export const englishTemplates: EmailTemplates = {
  confirmation: ({ number, storeName, lines, total, tax, link, footer }) => ({
    subject: `Your order ${number} at ${storeName}`,
    text: `Thank you. Your order ${number} is paid.

${lines.join('\n')}
Total: ${total}
${taxNotes[tax]}
Follow your order, or withdraw from the contract, here:
${link}

${footer}
`,
  }),
  withdrawalReceipt: ({ number, storeName, lines, total, footer }, { name, at }) => ({
    subject: `We have received your withdrawal from order ${number}`,
    text: `${name === '' ? 'You have' : `${name} has`} withdrawn from the contract for order ${number} at ${storeName}.
We received this on ${dateFormat.format(new Date(at))}.

${lines.join('\n')}
Total: ${total}

${footer}
`,
  }),
}
