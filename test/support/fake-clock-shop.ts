import type { Test } from 'tap'
import { FakeClock } from './fake-clock.ts'
import { TestShop } from './test-shop.ts'
import { waitFor } from './wait.ts'

/** A shop on a server in UTC whose processes and commands all read a clock that the test controls. */
export class FakeClockShop extends TestShop {
  readonly #clock = new FakeClock(this)

  constructor(t: Test, time: string, variables: Record<string, string> = {}) {
    super(t)

    Object.assign(this.environment, { TZ: 'UTC', BAZAAR_RESTOCK: 'off' }, variables)
    this.setClock(time)
  }

  /** Moves the clock to `time`, and lets it run from there. */
  setClock(time: string): void {
    this.#clock.set(time)
  }

  /** Places an order and returns its number. */
  async buy(idempotencyKey: string, body: object = { name: 'Tux', quantity: 1 }): Promise<number> {
    const { data, text } = await this.request('POST', '/orders', body, { 'idempotency-key': idempotencyKey })
    if (data === undefined) throw new Error(text)
    return data.number
  }

  /** Returns, for each date, the numbers of the orders in its sales report. */
  getSalesReportOrders(...dates: string[]): Promise<number[][]> {
    const getOrderNumbers = async (date: string) => {
      const { payments } = await this.request('GET', `/sales?from=${date}&payments`)
      return payments.map((payment: { order: number }) => payment.order)
    }

    return Promise.all(dates.map(getOrderNumbers))
  }

  /** Returns, for each date, the numbers of the orders placed on it. */
  getOrdersByDate(...dates: string[]): Promise<number[][]> {
    const getOrderNumbers = async (date: string) => {
      const { data: orders } = await this.request('GET', `/orders?from=${date}&to=${date}`)
      return orders.map((order: { number: number }) => order.number)
    }

    return Promise.all(dates.map(getOrderNumbers))
  }

  async getTimeZone(): Promise<string> {
    const leader = await waitFor('there is a leader', async () => {
      const { replicas } = (await this.request('GET', '/cluster')).data
      return replicas.find(({ role }: { role: string }) => role === 'leader') ?? null
    })

    return leader.zone
  }
}
