import assert from 'node:assert/strict'
import type { Test } from 'tap'
import { FakeClock } from '../fake-clock.ts'
import { bearer, type ShopResponse, TestShop } from '../test-shop.ts'
import type { Operation, Sender } from './operations.ts'
import type { Caller } from './rules/state.ts'

export type Query = Record<string, string | number | boolean>

/** The real shop that the model is compared with. It starts empty. */
export class ComparedShop extends TestShop {
  readonly clock = new FakeClock(this)
  #tokens: Record<Caller, string>

  constructor(t: Test, databaseUrl?: string) {
    // A busy machine can make several replicas hold an election, and a request then has an unknown outcome.
    const args = ['--replicas', '1', '--products', 'none', '--restock', 'off', '--currency', 'EUR']
    super(t, { args: databaseUrl ? [...args, '--database', databaseUrl] : args })
  }

  async open(): Promise<void> {
    await this.up()
    const { token } = await this.requestOrThrow('POST', '/tokens', { name: 'register', may: ['orders', 'stock'] })
    this.#tokens = { owner: this.adminToken, register: token }
  }

  async restart(): Promise<void> {
    await this.runOrThrow('down')
    await this.up()
  }

  send({ method, path, body, ifMatch }: Operation, { by, key }: Sender): Promise<ShopResponse> {
    const headers = { ...bearer(this.#tokens[by]), 'idempotency-key': key, 'if-match': ifMatch ?? null }
    return this.request(method, path, body, headers)
  }

  /** Returns the response's body, which has no `data` after a 404. Any other error is thrown. */
  async get(path: string, query: Query = {}, by: Caller = 'owner') {
    const parameters = new URLSearchParams(Object.entries(query).map(([name, value]) => [name, String(value)]))
    const url = parameters.size > 0 ? `${path}?${parameters}` : path
    const { status, text } = await this.request('GET', url, undefined, bearer(this.#tokens[by]))
    assert(status === 200 || status === 404, `GET ${url} failed with status ${status}: ${text}`)
    return JSON.parse(text)
  }

  async getAllPages(path: string, query: Query & { limit: number }, cursor: 'after' | 'before') {
    const rows = []

    for (let position = {}; ;) {
      const { data, next } = await this.get(path, { ...query, ...position })
      assert(data.length <= query.limit, `a page of ${path} has ${data.length} rows, with limit=${query.limit}`)
      rows.push(...data)

      // The events always have a next page, so they end with an empty one.
      if (path === '/events/orders' ? data.length === 0 : next === null) return rows
      position = { [cursor]: next }
    }
  }
}
