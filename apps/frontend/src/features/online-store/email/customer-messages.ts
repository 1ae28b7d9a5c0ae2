import { BazaarError, type BuyerMessage, type MessageResult, mailPresets, type SkippedOrder } from '@bazaar/contract'
import pMap from 'p-map'
import type { BuyerDirectory } from '../../../orders/buyers/buyer-directory.ts'
import { type BuyerRecord, findMessage, hasRoomForMessage, toBuyerRecord } from '../../../orders/buyers/buyer-entry.ts'
import type { StoreOrder } from '../payments/settlement-types.ts'
import type { StoreOrders } from '../payments/store-orders.ts'
import type { OnlineStore } from '../settings/online-store.ts'
import { addEmails, createQueuedEmail } from './outbox/email-rules.ts'
import type { Outbox, OutboxEdit } from './outbox/outbox.ts'
import type { EmailComposer } from './templates/composer.ts'

/** How many orders one request reads at once. */
const maxConcurrentReads = 8

export interface CustomerMessagesDeps {
  readonly account: Pick<OnlineStore, 'mailAccount'>
  readonly buyers: Pick<BuyerDirectory, 'getMany' | 'saveMessage'>
  readonly orders: Pick<StoreOrders, 'findWithPayment'>
  readonly outbox: Outbox
  readonly composer: Pick<EmailComposer, 'composeForBuyer'>
  /** In ms since 1970. */
  readonly wallClock: () => number
}

interface Recipient {
  readonly order: StoreOrder
  readonly record: BuyerRecord
}

/**
 * Queues the messages that staff write to customers. The text is saved with the buyer first, and its email is queued
 * second. An order takes each text once, so repeating a request only finishes what an earlier one left undone.
 */
export class CustomerMessages {
  readonly #deps: CustomerMessagesDeps

  constructor(deps: CustomerMessagesDeps) {
    this.#deps = deps
  }

  async preview(text: string, numbers: readonly number[]): Promise<MessageResult> {
    const { account, composer } = this.#deps
    const { recipients, skipped } = await this.#findRecipients(text, numbers)
    const host = account.mailAccount?.host.toLowerCase()
    const dailyLimit = mailPresets.find(preset => preset.host === host)?.dailyLimit

    const compose = async ({ order, record }: Recipient) => {
      const withDraft = { ...record, messages: [{ at: 0, text }] }
      const rendered = await composer.composeForBuyer({ kind: 'message', messageAt: 0 }, order, withDraft)
      return { subject: rendered.subject, text: rendered.text }
    }
    const email = recipients[0] ? await compose(recipients[0]) : null

    return { skipped, preview: { email, hasMailAccount: host !== undefined, dailyLimit } }
  }

  /** @throws BazaarError `WRONG_STATE` if the store has no email account */
  async send(text: string, numbers: readonly number[]): Promise<MessageResult> {
    const { account, buyers, outbox } = this.#deps
    if (text === '') throw new BazaarError('INVALID', 'text must not be empty')
    if (account.mailAccount === null) {
      throw new BazaarError('WRONG_STATE', 'The store has no email account. Add one in Settings.')
    }

    const { recipients, skipped } = await this.#findRecipients(text, numbers)
    const edits: OutboxEdit[] = []

    // The edits start together, so that the orders on one page of buyers share a write.
    await pMap(recipients, async ({ order: { number } }) => {
      const record = await buyers.saveMessage(number, text)
      const message = findMessage(record, text)

      // Since the check, a colleague may have erased the buyer, or used up the room.
      if (message === undefined) skipped.push({ number, reason: record.isErased ? 'erased' : 'full' })
      else edits.push(this.#toEdit(number, message))
    })

    await outbox.update(edits)
    return { skipped }
  }

  #toEdit(number: number, { at }: BuyerMessage): OutboxEdit {
    const email = { ...createQueuedEmail('message', this.#deps.wallClock(), `message-${at}`), messageAt: at }
    return { number, edit: emails => addEmails(emails, [email]) }
  }

  async #findRecipients(
    text: string,
    numbers: readonly number[],
  ): Promise<{ recipients: Recipient[]; skipped: SkippedOrder[] }> {
    const { buyers, orders } = this.#deps
    const records = await buyers.getMany(numbers)

    const check = async (number: number): Promise<Recipient | SkippedOrder> => {
      const order = await orders.findWithPayment(number)
      if (order === null) return { number, reason: 'not-online' }

      const recipient = { order, record: records.get(number) ?? toBuyerRecord({}) }
      const reason = await this.#findSkipReason(recipient, text)
      return reason === null ? recipient : { number, reason }
    }
    const results = await pMap(numbers, check, { concurrency: maxConcurrentReads })

    return {
      recipients: results.filter(result => 'order' in result),
      skipped: results.filter(result => 'reason' in result),
    }
  }

  async #findSkipReason({ order, record }: Recipient, text: string): Promise<SkippedOrder['reason'] | null> {
    const { outbox, wallClock } = this.#deps
    const { isVoid, status } = order.payment
    if (isVoid) return 'voided'
    if (record.isErased) return 'erased'

    // Right after checkout, Stripe's details may not be saved yet. The email then waits for them.
    const isAddressExpected = !record.isComplete && (status === 'paid' || status === 'processing')
    if (!record.buyer?.email && !isAddressExpected) return 'no-address'

    const saved = findMessage(record, text)
    if (saved === undefined) return hasRoomForMessage(record, { at: wallClock(), text }) ? null : 'full'

    const emails = await outbox.list(order.number)
    return emails.some(({ messageAt }) => messageAt === saved.at) ? 'duplicate' : null
  }
}
