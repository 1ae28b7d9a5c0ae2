import { setTimeout as sleep } from 'node:timers/promises'
import type { LoggedOrder } from '@bazaar/contract'
import type { Transporter } from 'nodemailer'
import { fromMinorUnits } from './amounts.ts'
import { connectTo } from './mail.ts'
import type { OnlineStore } from './online-store.ts'
import type { StoreOrders } from './orders.ts'
import type { MailAccount } from './settings.ts'
import type { PaymentPage } from './stripe.ts'
import { de } from './words/de.ts'
import { en, type Letter, type LetterWords } from './words/en.ts'

const languages: Readonly<Record<string, LetterWords>> = { en, de }

/** The most e-mails that are being sent or wait for the next attempt. */
const waitingMax = 5_000

/** The delay before the first retry of an e-mail, in ms. It doubles with each retry, so all retries take about a day. */
const firstPauseMs = 20_000
const attemptsMax = 13

interface LettersParts {
  readonly store: OnlineStore
  readonly orders: StoreOrders
  readonly warn: (message: string) => void
}

/** E-mails customers to confirm an order, or the cancellation of a purchase. The addresses come from Stripe. */
export class Letters {
  readonly #parts: LettersParts
  readonly #waiting = new Set<number>()
  #open: { account: MailAccount; transporter: Transporter } | null = null
  /** Why the last e-mail could not be sent; null if nothing went wrong. */
  trouble: string | null = null

  constructor(parts: LettersParts) {
    this.#parts = parts
  }

  /** Sends the confirmation e-mail for a paid order in the background, unless it was sent already. */
  confirm({ number, state, data }: LoggedOrder, page: PaymentPage): void {
    const isDone = data?.mail !== undefined || state !== 'placed'
    if (isDone || this.#waiting.has(number) || this.#waiting.size >= waitingMax) return
    if (this.#parts.store.secrets?.mail == null || !this.#parts.store.isJobRunner) return

    this.#waiting.add(number)
    void this.#confirm(number, page)
      .catch(error => this.#parts.warn(`the confirmation of order ${number}: ${error.message}`))
      .finally(() => this.#waiting.delete(number))
  }

  async #confirm(number: number, page: PaymentPage): Promise<void> {
    let outcome = 'sent'
    for (let attempt = 1; ; attempt++) {
      const order = await this.#parts.orders.find(number)
      if (order === null || order.data?.mail !== undefined || !this.#parts.store.isJobRunner) return
      try {
        const { words, bill, foot } = this.#about(order, page)
        await this.#send(page, words.confirmation(bill, foot), `confirmation-${page.id}`)
        break
      } catch (error) {
        outcome = `not sent: ${(error as Error).message}`
        if (attempt === attemptsMax) break
        await sleep(firstPauseMs * 2 ** (attempt - 1), undefined, { ref: false })
      }
    }

    await this.#parts.orders.change(number, { data: { mail: outcome.slice(0, 200) } }, 'mail')
  }

  /** E-mails a customer the receipt for withdrawing from a purchase. Returns false if the e-mail cannot be sent. */
  async receipt(order: LoggedOrder, page: PaymentPage, withdrawal: { name: string; at: string }): Promise<boolean> {
    try {
      const { words, bill, foot } = this.#about(order, page)
      await this.#send(page, words.receipt(bill, withdrawal, foot), `withdrawal-${page.id}`)
      return true
    } catch (error) {
      this.#parts.warn(`the receipt for the withdrawal from order ${order.number}: ${(error as Error).message}`)
      return false
    }
  }

  #about(order: LoggedOrder, page: PaymentPage) {
    const { name, pages, hasVAT } = this.#parts.store.settings
    const { currency } = this.#parts.store
    const language = page.metadata?.language ?? 'en'
    const words = languages[language] ?? en
    const money = new Intl.NumberFormat(language, { style: 'currency', currency })
    const lines = order.lines.map(
      ({ name, title = name, quantity, price }) => `${quantity} × ${title}: ${money.format(quantity * price)}`,
    )
    const extras = (order.extras ?? []).map(({ title, price }) => `${title}: ${money.format(price)}`)
    const total = money.format(fromMinorUnits(page.amount_total ?? 0, currency))
    const link = page.success_url?.replace('{CHECKOUT_SESSION_ID}', page.id) ?? ''
    const bill = { number: order.number, store: name, lines: [...lines, ...extras], total, hasVAT, link }
    const foot = pages.map(({ title, text }) => `${title}\n\n${text}`).join('\n\n')

    return { words, bill, foot }
  }

  async #send(page: PaymentPage, { subject, text }: Letter, id: string): Promise<void> {
    const account = this.#parts.store.secrets?.mail
    const email = page.customer_details?.email
    if (this.#parts.store.isPaused) throw new Error('the shop is paused')
    if (account == null) throw new Error('the store has no account for e-mails')
    if (email == null) throw new Error('Stripe has no e-mail address of this customer')

    if (this.#open?.account !== account) {
      this.#open?.transporter.close()
      this.#open = { account, transporter: connectTo(account) }
    }

    const domain = account.from.split('@').at(-1)
    try {
      await this.#open.transporter.sendMail({
        from: { name: this.#parts.store.settings.name, address: account.from },
        to: { name: page.customer_details?.name ?? '', address: email },
        subject,
        text,
        // After a crash the same e-mail may be sent twice. Mail programs show only one of two e-mails with the same id.
        messageId: `<${id}@${domain}>`,
      })

      this.trouble = null
    } catch (error) {
      this.trouble = (error as Error).message
      throw error
    }
  }

  close(): void {
    this.#open?.transporter.close()
  }
}
