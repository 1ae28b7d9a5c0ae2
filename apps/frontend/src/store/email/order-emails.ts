import { backoffDelayMs, type Clock, type MailAccount, sleep } from '@bazaar/contract'
import type { Transporter } from 'nodemailer'
import { fromMinorUnits } from '../amounts.ts'
import type { PaymentAccount } from '../payments/payment-account.ts'
import type { StoreOrder } from '../payments/settlement-types.ts'
import type { Settler } from '../payments/settler.ts'
import type { StoreSettings } from '../settings.ts'
import type { StoreOrders } from '../store-orders.ts'
import type { CheckoutSession } from '../stripe/types.ts'
import { germanTemplates } from './de.ts'
import { englishTemplates } from './en.ts'
import { createSmtpTransport } from './smtp.ts'
import type { EmailContent, EmailTemplates, OrderSummary, Withdrawal } from './templates.ts'

/** The most confirmations that are being sent or waiting for a retry. Others stay pending in their orders. */
const maxActiveConfirmations = 5000

/** The pauses double, so all attempts together take about a day. */
const maxSendAttempts = 13
const sendBackoff = { initialMs: 20_000, maxMs: 12 * 60 * 60 * 1000 }

/** The most characters of an email's status that go into the order log. */
const maxStatusLength = 200

interface EmailAccount extends PaymentAccount {
  readonly mailAccount: MailAccount | null
  readonly settings: Pick<StoreSettings, 'name' | 'pages' | 'hasVAT' | 'stripeTax'>
}

export interface OrderEmailsDeps {
  readonly account: EmailAccount
  readonly orders: StoreOrders
  readonly settler: Settler
  readonly isJobRunner: () => boolean
  readonly clock: Clock
  readonly warn: (message: string) => void
}

/** Emails buyers to confirm an order or a withdrawal. Their addresses come from Stripe. */
export class OrderEmails {
  readonly #deps: OrderEmailsDeps
  readonly #sendingNumbers = new Set<number>()
  readonly #closing = new AbortController()
  #connection: { account: MailAccount; transporter: Transporter } | null = null
  /** Why the last email couldn't be sent, or null if it was. */
  lastError: string | null = null

  constructor(deps: OrderEmailsDeps) {
    this.#deps = deps
  }

  isSending(number: number): boolean {
    return this.#sendingNumbers.has(number)
  }

  /** Sends an order's confirmation in the background, if one is due. */
  confirmOrder(order: StoreOrder, session: CheckoutSession, isNewSale: boolean): void {
    const { number, payment } = order

    // During an upgrade, the log can't say yet that an email is pending.
    const isDue =
      payment.emailStatus === 'pending' || (isNewSale && this.#deps.account.sendsEmail && !payment.emailStatus)
    if (!isDue || this.isSending(number) || this.#sendingNumbers.size >= maxActiveConfirmations) return

    this.#sendingNumbers.add(number)
    void this.#confirm(number, session)
      .catch(error => this.#deps.warn(`couldn't confirm order ${number} by email: ${error.message}`))
      .finally(() => this.#sendingNumbers.delete(number))
  }

  /** Returns false if the email can't be sent. */
  async sendWithdrawalReceipt(order: StoreOrder, session: CheckoutSession, withdrawal: Withdrawal): Promise<boolean> {
    try {
      const content = getTemplates(session).withdrawalReceipt(this.#summarize(order, session), withdrawal)
      await this.#send(session, content, `withdrawal-${session.id}`)
      return true
    } catch (error) {
      this.#deps.warn(`couldn't email the withdrawal receipt for order ${order.number}: ${(error as Error).message}`)
      return false
    }
  }

  close(): void {
    this.#closing.abort()
    this.#connection?.transporter.close()
  }

  async #confirm(number: number, session: CheckoutSession): Promise<void> {
    const { orders, settler, isJobRunner, clock } = this.#deps
    const { signal } = this.#closing

    for (let attempt = 1; !signal.aborted; attempt++) {
      const order = await orders.findWithPayment(number)
      if (order === null || (order.payment.emailStatus ?? 'pending') !== 'pending' || !isJobRunner()) return

      const { status, isFinal } = await this.#tryToConfirm(order, session)
      if (isFinal || attempt === maxSendAttempts) {
        const emailStatus = status.slice(0, maxStatusLength)
        await settler.update(number, ({ payment }) => ({ payment: { ...payment, emailStatus } }))
        return
      }

      await sleep(clock, backoffDelayMs(attempt, sendBackoff), signal)
    }
  }

  async #tryToConfirm(order: StoreOrder, session: CheckoutSession): Promise<{ status: string; isFinal: boolean }> {
    if (order.state !== 'placed') return { status: 'not sent: the order was canceled', isFinal: true }

    try {
      const content = getTemplates(session).confirmation(this.#summarize(order, session))
      await this.#send(session, content, `confirmation-${session.id}`)
      return { status: 'sent', isFinal: true }
    } catch (error) {
      // The order log can't be erased, and a mail server may quote the buyer's address.
      const reason = (error as Error).message.replaceAll(/\S+@\S+/g, 'the buyer')
      return { status: `not sent: ${reason}`, isFinal: this.#deps.account.mailAccount === null }
    }
  }

  #summarize(order: StoreOrder, session: CheckoutSession): OrderSummary {
    const { settings, currency } = this.#deps.account
    const { format } = new Intl.NumberFormat(getLanguage(session), { style: 'currency', currency })

    const items = order.lines.map(({ name, title = name, quantity, price }) => {
      return `${quantity} × ${title}: ${format(quantity * price)}`
    })
    const { extras = [] } = order
    const { adjustmentTitles } = getTemplates(session)
    const adjustments = extras.map(({ title, price }) => `${adjustmentTitles?.get(title) ?? title}: ${format(price)}`)

    // What Stripe charged counts before the settings, which may have changed since.
    const isTaxAdded =
      session.tax > 0 ? extras.some(({ title }) => title === 'Tax') : settings.stripeTax === 'exclusive'
    const taxInPrices = settings.hasVAT || session.tax > 0 ? 'included' : 'none'

    return {
      number: order.number,
      storeName: settings.name,
      lines: [...items, ...adjustments],
      total: format(fromMinorUnits(session.total, currency)),
      tax: isTaxAdded ? 'listed' : taxInPrices,
      link: session.successUrl?.replace('{CHECKOUT_SESSION_ID}', session.id) ?? '',
      footer: settings.pages.map(({ title, text }) => `${title}\n\n${text}`).join('\n\n'),
    }
  }

  async #send({ buyer }: CheckoutSession, { subject, text }: EmailContent, id: string): Promise<void> {
    const { mailAccount, settings, isPaused } = this.#deps.account
    if (isPaused) throw new Error('the shop is paused')
    if (mailAccount === null) throw new Error('the store has no email account')
    if (buyer.email === null) throw new Error('Stripe has no email address for this buyer')

    try {
      await this.#connect(mailAccount).sendMail({
        from: { name: settings.name, address: mailAccount.from },
        to: { name: buyer.name ?? '', address: buyer.email },
        subject,
        text,
        // After a crash, an email may be sent twice. Mail programs show only one of two emails with the same id.
        messageId: `<${id}@${mailAccount.from.split('@').at(-1)}>`,
      })
      this.lastError = null
    } catch (error) {
      this.lastError = (error as Error).message
      throw error
    }
  }

  #connect(account: MailAccount): Transporter {
    if (this.#connection?.account !== account) {
      this.#connection?.transporter.close()
      this.#connection = { account, transporter: createSmtpTransport(account) }
    }

    return this.#connection.transporter
  }
}

function getLanguage({ metadata }: CheckoutSession): 'de' | 'en' {
  return metadata.language === 'de' ? 'de' : 'en'
}

function getTemplates(session: CheckoutSession): EmailTemplates {
  return getLanguage(session) === 'de' ? germanTemplates : englishTemplates
}
