import { createHmac, timingSafeEqual } from 'node:crypto'
import type { OrderQueries } from '../../orders/queries.ts'

const signatureLength = 22

/** An order that the shop has confirmed to a student's phone, identified by its number and idempotency key. */
export interface ConfirmedOrder {
  number: number
  key: string
}

/** Checks the orders that a student's phone has stored and returns the numbers of any that the shop has lost. */
export async function findMissingOrders(
  queries: Pick<OrderQueries, 'execute'>,
  orders: readonly ConfirmedOrder[],
): Promise<number[]> {
  const missing: number[] = []
  for (const { number, key } of orders) {
    const order = await queries.execute({ number, withKey: true })
    if (order === null || !('key' in order) || order.key !== key) missing.push(number)
  }

  return missing
}

/** Signs and verifies the order receipts and customer passes that students' phones store, so nobody can forge them. */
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
    return this.#verify(`visitor ${customer}`, signature) ? Number(customer) : null
  }

  createReceipt(order: ConfirmedOrder): string {
    return this.#sign(formatReceiptPayload(order))
  }

  isValidReceipt(order: ConfirmedOrder, receipt: string): boolean {
    return this.#verify(formatReceiptPayload(order), receipt)
  }

  #sign(payload: string): string {
    return createHmac('sha256', this.#secret).update(payload).digest('base64url').slice(0, signatureLength)
  }

  #verify(payload: string, signature: string): boolean {
    const actual = Buffer.from(signature)
    const expected = Buffer.from(this.#sign(payload))
    return actual.length === expected.length && timingSafeEqual(actual, expected)
  }
}

function formatReceiptPayload({ number, key }: ConfirmedOrder): string {
  return `order ${number} ${key}`
}
