import { type Clock, CoalescedCall, getVoidReason, type OrderPage, recordPaths, waitAtMost } from '@bazaar/contract'
import { saveCurrency } from '@bazaar/data-directory'
import type { OrderQueries } from '../orders/queries.ts'
import type { CatalogPool } from '../products/catalog-pool.ts'
import type { RecordStore } from '../records/record-store.ts'
import type { StoreHooks } from '../store/hooks.ts'
import { BackgroundTask, type ChangeSchedule } from '../tasks/background-task.ts'

/** How long a starting frontend waits for a change of currency. After that, the change goes on in the background. */
const maxLoadWaitMs = 5000
const retryPauseMs = 1000
const ordersPerPage = 100

export interface ShopCurrencyDeps extends Pick<ChangeSchedule, 'changes'> {
  /** The `--currency` option, or '' if it wasn't given. */
  readonly option: string
  readonly dataDirectory: string
  readonly records: Pick<RecordStore, 'get' | 'write' | 'index'>
  readonly queries: Pick<OrderQueries, 'execute'>
  readonly catalogs: Pick<CatalogPool, 'read' | 'createDeadline'>
  readonly getStore: () => Pick<StoreHooks, 'exists' | 'currency'>
  readonly clock: Clock
  readonly warn: (message: string) => void
}

/** Remembers `--currency`. Orders don't name their currency, so it can change only until the first real one. */
export class ShopCurrency {
  readonly #deps: ShopCurrencyDeps
  readonly #task: BackgroundTask
  readonly #applyOption = new CoalescedCall(() => this.#apply())
  #isRefused = false

  constructor(deps: ShopCurrencyDeps) {
    this.#deps = deps
    this.#task = new BackgroundTask("save the shop's currency", deps)
  }

  /** An ISO 4217 code, or '' if the shop has no currency. */
  get current(): string {
    const { getStore, records, option } = this.#deps
    return getStore().currency ?? records.get(recordPaths.currency)?.value ?? option
  }

  /** Call this once the store is loaded. It waits only if `--currency` differs from the currency in use. */
  async load(): Promise<void> {
    if (this.current === this.#deps.option) return

    const applying = this.#task.attempt(() => this.#applyOption.run())
    await waitAtMost(this.#deps.clock, maxLoadWaitMs, applying)
  }

  async run(signal: AbortSignal): Promise<void> {
    await this.#task.retry(() => this.#applyOption.run(), retryPauseMs, signal)

    // `up --products` reads this copy. The last attempt covers a change just before the shop stops.
    const { changes, dataDirectory } = this.#deps
    const saveCopy = () => saveCurrency(dataDirectory, this.current).then(() => Number.POSITIVE_INFINITY)
    await this.#task.repeatOnChange({ getVersion: () => this.current, changes, retryPauseMs, signal }, saveCopy)
    await this.#task.attempt(saveCopy, signal)
  }

  async #apply(): Promise<void> {
    const { option, records, getStore, warn } = this.#deps
    const record = records.get(recordPaths.currency)
    if (option === '' || record?.value === option || getStore().exists || this.#isRefused) return

    this.#isRefused = this.current !== option && (await this.#hasRealOrders())
    if (this.#isRefused) warn(`the currency stays ${this.current} despite --currency ${option}: the shop has orders`)
    else await records.write([{ path: recordPaths.currency, value: option, ifVersion: record?.version ?? 0 }])
  }

  /** Whether any order is for the owner's products, and not only for samples. */
  async #hasRealOrders(): Promise<boolean> {
    const { catalogs, records, queries } = this.#deps

    // A catalog that has just started must first catch up with the log.
    const samples = await catalogs.read(
      (catalog, options) => catalog.samples(records.index, options),
      catalogs.createDeadline(),
    )
    if (!samples.data.hasOwnProducts) return false

    for (let before: number | null = Number.MAX_SAFE_INTEGER; before !== null;) {
      const { orders, next }: OrderPage = await queries.execute({ limit: ordersPerPage, before })
      if (orders.some(order => getVoidReason(order) === null)) return true
      before = next
    }

    return false
  }
}
