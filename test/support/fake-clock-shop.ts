import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { TestShop } from './test-shop.ts'
import { waitFor } from './wait.ts'

/** A shop on a server in UTC whose processes and commands all read a clock that the test controls. */
export class FakeClockShop extends TestShop {
  /** Holds the difference between the fake clock and the real one, in milliseconds. */
  readonly #offsetFile = join(this.directory, 'offset')

  constructor(t: Test, time: string, variables: Record<string, string> = {}) {
    super(t)

    // The clock module patches `Date.now`. It also points `process.execPath` at a wrapper script that loads the module
    // again, so that child processes get the same clock.
    const clockModule = join(this.directory, 'clock.mjs')
    const nodeWrapper = join(this.directory, 'node')
    writeFileSync(nodeWrapper, `#!/bin/sh\nexec '${process.execPath}' --import '${clockModule}' "$@"\n`, {
      mode: 0o755,
    })
    writeFileSync(
      clockModule,
      `import { readFileSync } from 'node:fs'
      const { now } = Date
      Date.now = () => now() + Number(readFileSync(${JSON.stringify(this.#offsetFile)}, 'latin1'))
      process.execPath = ${JSON.stringify(nodeWrapper)}`,
    )

    const defaults = { TZ: 'UTC', BAZAAR_RESTOCK: 'off', NODE_OPTIONS: `--import ${clockModule}` }
    Object.assign(this.environment, defaults, variables)
    this.setClock(time)
  }

  /** Moves the clock to `time`, and lets it run from there. */
  setClock(time: string): void {
    // Renaming is atomic, so no process ever reads a half-written offset.
    const tempFile = `${this.#offsetFile}.tmp`
    writeFileSync(tempFile, String(Date.parse(time) - Date.now()))
    renameSync(tempFile, this.#offsetFile)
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
