interface Bill {
  readonly number: number
  readonly store: string
  /** One line of text for each product and for the delivery, with its price. */
  readonly lines: readonly string[]
  readonly total: string
  readonly hasVAT: boolean
  /** The address of the page on which the customer sees whether the order is packed. */
  readonly link: string
}

export interface Letter {
  readonly subject: string
  readonly text: string
}

/** The storefront's e-mail templates in one language. `foot` is the footer, with texts such as the seller's terms of sale. */
export interface LetterWords {
  confirmation(bill: Bill, foot: string): Letter
  receipt(bill: Bill, withdrawal: { name: string; at: string }, foot: string): Letter
}

const day = new Intl.DateTimeFormat('en', { dateStyle: 'long', timeStyle: 'long' })

export const en: LetterWords = {
  confirmation: ({ number, store, lines, total, hasVAT, link }, foot) => ({
    subject: `Your order ${number} at ${store}`,
    text: `Thank you. Your order ${number} is paid.

${lines.join('\n')}
Total: ${total}
${hasVAT ? 'The prices include VAT.' : 'No VAT is charged.'}

Here you see when your order is packed. You can also withdraw from the contract there:
${link}

${foot}
`,
  }),
  receipt: ({ number, store, lines, total }, { name, at }, foot) => ({
    subject: `We have received your withdrawal from order ${number}`,
    text: `${name === '' ? 'You have' : `${name} has`} withdrawn from the contract about order ${number} at ${store}.
We received this on ${day.format(new Date(at))}.

${lines.join('\n')}
Total: ${total}

${foot}
`,
  }),
}
