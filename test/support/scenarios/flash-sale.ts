import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { type BazaarClient, type JSONResponse, type OrderDetails, Requester } from '@bazaar/client'
import type { startMockStripe } from '../mocks/stripe.ts'
import { waitFor } from '../wait.ts'

export interface FlashSale {
  readonly shop: BazaarClient
  readonly url: string
  readonly stripe: Awaited<ReturnType<typeof startMockStripe>>
  readonly name: string
  readonly customers: number
  readonly units: number
  /** Within this time all customers come. */
  readonly arrivalWindowMs: number
  /** What happens to the shop meanwhile. */
  readonly injectFaults: () => Promise<unknown>
}

/** Many customers want few pieces at the same moment. Some leave the payment page, some pay twice or at the last moment. */
export async function runFlashSale({ url, stripe, name, customers, arrivalWindowMs, injectFaults }: FlashSale) {
  const requester = new Requester(url, 1000)
  const counts = { paid: 0, soldOut: 0, left: 0, late: 0, waits: [] as number[] }

  const ask = async (body: object, key: string) => {
    const options = { headers: { 'idempotency-key': key }, timeoutMs: 40_000 }
    for (;;) {
      const answer = await requester.send('POST', '/checkout', JSON.stringify(body), options).catch(() => null)
      if (answer !== null && answer.status !== 429 && answer.status < 500) return answer
      await sleep(100 + Math.random() * 100)
    }
  }

  const pageOf = (answer: JSONResponse) => (answer.body as { data: { page: string } }).data.page

  const pay = (page: string) => {
    try {
      stripe.pay(page)
      return true
    } catch {
      return false
    }
  }

  const customer = async (place: number) => {
    await sleep(Math.random() * arrivalWindowMs)
    const began = performance.now()
    const body = { lines: [{ name, quantity: 1 }] }
    let answer = await ask(body, randomUUID())
    if (answer.status === 409) {
      counts.waits.push(performance.now() - began)
      counts.soldOut++
      return
    }
    if (answer.status !== 200) throw new Error(`${answer.status} ${JSON.stringify(answer.body)}`)

    await sleep(Math.random() * 2000)
    if (place % 7 === 0) return void counts.left++

    if (place % 10 === 1) {
      // Opens the payment again in another window, and pays both pages.
      const again = await ask({ ...body, instead: pageOf(answer) }, randomUUID())
      pay(pageOf(answer))
      if (again.status !== 200) return
      answer = again
    }

    if (place % 10 === 2) {
      counts.late++
      // Pays in the moment in which the shop closes the page.
      await sleep(arrivalWindowMs + Math.random() * 2000)
    }

    if (pay(pageOf(answer))) counts.paid++
  }

  await Promise.all([injectFaults(), ...Array.from({ length: customers }, (_, place) => customer(place))])
  await requester.close()
  return counts
}

/** Compares the shop's orders with Stripe's charges, once nobody can pay any more. */
export async function auditFlashSale({ shop, stripe, name, units }: FlashSale) {
  // Stripe takes 20 requests a second, and the shop closes each page by one or two.
  for (let held = units + 1; held > 0; ) {
    held = await waitFor('fewer orders to be held', async () => {
      const { length } = (await shop.orders({ state: 'held', limit: 1000 })).data
      return length < held && { length }
    }).then(({ length }) => length)
  }

  const orders: OrderDetails[] = []
  for (let after: number | null = 0; after !== null; ) {
    const page = await shop.orders({ after, limit: 1000 })
    orders.push(...page.data.filter(({ lines }) => lines.some(line => line.name === name)))
    after = page.next
  }

  const placed = orders.filter(({ state }) => state === 'placed')
  const kept = [...stripe.charges.values()].filter(({ refunded }) => !refunded)
  const { product } = await shop.product(name)
  return {
    sold: placed.length,
    left: product?.quantity ?? 0,
    pieces: units,
    keptWithoutGoods: kept.filter(charge => !placed.some(({ data }) => data?.payment === charge.payment_intent)).length,
    goodsWithoutCharge: placed.filter(({ data }) => !kept.some(charge => charge.payment_intent === data?.payment))
      .length,
  }
}
