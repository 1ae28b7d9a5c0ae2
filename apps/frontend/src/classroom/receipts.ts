import { createHmac, timingSafeEqual } from 'node:crypto'
import type { OrderQueries } from '../orders/queries.ts'

/** Checks the orders that a student's phone has stored (`held`), and returns the numbers of those that the shop has lost. */
export async function findMissingOrders(
  queries: Pick<OrderQueries, 'execute'>,
  held: readonly ConfirmedOrder[],
): Promise<number[]> {
  const gone: number[] = []
  for (const { number, key } of held) {
    const order = await queries.execute({ number, withKey: true })
    if (order === null || !('key' in order) || order.key !== key) gone.push(number)
  }

  return gone
}

/** Signs and verifies the order receipts and customer ids that students' phones store, so that nobody can forge them. */
export class ClassroomSigner {
  readonly #secret: string

  constructor(secret: string) {
    this.#secret = secret
  }

  createPass(customer: number): string {
    return `${customer}.${this.#sign(`visitor ${customer}`)}`
  }

  verifyPass(pass: string): number | null {
    const [, customer = '', signature = ''] = /^(\d{1,9})\.(\S+)$/.exec(pass) ?? []
    return this.#isGood(`visitor ${customer}`, signature) ? Number(customer) : null
  }

  createReceipt(order: ConfirmedOrder): string {
    return this.#sign(textOf(order))
  }

  isValidReceipt(order: ConfirmedOrder, receipt: string): boolean {
    return this.#isGood(textOf(order), receipt)
  }

  #sign(text: string): string {
    return createHmac('sha256', this.#secret).update(text).digest('base64url').slice(0, 22)
  }

  #isGood(text: string, signature: string): boolean {
    const [given, right] = [Buffer.from(signature), Buffer.from(this.#sign(text))]
    return given.length === right.length && timingSafeEqual(given, right)
  }
}

/** An order that the shop has confirmed to a student's phone, identified by its number and its idempotency key. */
export interface ConfirmedOrder {
  number: number
  key: string
}

function textOf({ number, key }: ConfirmedOrder): string {
  return `order ${number} ${key}`
}
