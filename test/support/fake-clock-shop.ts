import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { TestShop } from './test-shop.ts'
import { waitFor } from './wait.ts'

/** A shop on a machine in UTC, all of whose processes and commands go by a clock that the test sets. */
export class FakeClockShop extends TestShop {
  constructor(t: Test, time: string, variables: Record<string, string> = {}) {
    super(t)
    const [clock, node] = [join(this.directory, 'clock.mjs'), join(this.directory, 'node')]
    writeFileSync(node, `#!/bin/sh\nexec '${process.execPath}' --import '${clock}' "$@"\n`, { mode: 0o755 })
    writeFileSync(
      clock,
      `import { readFileSync } from 'node:fs'
      const { now } = Date
      Date.now = () => now() + Number(readFileSync(${JSON.stringify(join(this.directory, 'offset'))}, 'latin1'))
      process.execPath = ${JSON.stringify(node)}`,
    )

    Object.assign(this.environment, { TZ: 'UTC', BAZAAR_RESTOCK: 'off', NODE_OPTIONS: `--import ${clock}` }, variables)
    this.setClock(time)
  }

  setClock(time: string): void {
    writeFileSync(join(this.directory, 'next'), String(Date.parse(time) - Date.now()))
    renameSync(join(this.directory, 'next'), join(this.directory, 'offset'))
  }

  /** Places an order, and returns its number. */
  async buy(key: string, more: object = { name: 'Tux', quantity: 1 }): Promise<number> {
    const { data, text } = await this.request('POST', '/orders', more, { 'idempotency-key': key })
    if (data === undefined) throw new Error(text)
    return data.number
  }

  /** For each day, the numbers of the orders that its books have. */
  getSalesReportOrders(...days: string[]): Promise<number[][]> {
    const read = async (day: string) => (await this.request('GET', `/sales?from=${day}&payments`)).payments
    return Promise.all(days.map(async day => (await read(day)).map(({ order }: { order: number }) => order)))
  }

  /** For each day, the numbers of the orders that were made on it. */
  getOrdersByDate(...days: string[]): Promise<number[][]> {
    const read = async (day: string) => (await this.request('GET', `/orders?from=${day}&to=${day}`)).data
    return Promise.all(days.map(async day => (await read(day)).map(({ number }: { number: number }) => number)))
  }

  getTimeZone(): Promise<string> {
    return waitFor('a leader tells its zone', async () => {
      const { replicas } = (await this.request('GET', '/cluster')).data
      return replicas.find(({ role }: { role: string }) => role === 'leader')?.zone
    })
  }
}
