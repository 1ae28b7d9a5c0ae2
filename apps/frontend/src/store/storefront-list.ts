import { gzipSync } from 'node:zlib'
import { CoalescedCall, type Product, recordPaths } from '@bazaar/contract'
import type { ProductCache } from '../products/cache.ts'
import type { RecordStore } from '../records/record-store.ts'
import type { StoreServices } from './services.ts'

/** How long the list is cached. Every open storefront polls it. */
const maxAgeMs = 1000

/** The records that the list shows, or that the store's state depends on. */
const watchedPaths = [recordPaths.images, recordPaths.descriptions, recordPaths.storeSettings, recordPaths.location]

interface EncodedList {
  readonly json: Buffer
  readonly gzipped: Buffer
}

/** The response to `GET /store/products`: each product with its description, its image and the units in carts. */
export class StorefrontList {
  readonly #cache: ProductCache
  readonly #services: StoreServices
  readonly #rebuild = new CoalescedCall(() => this.#build())
  #cached: (EncodedList & { builtAtMs: number }) | null = null

  constructor(cache: ProductCache, records: RecordStore, services: StoreServices) {
    this.#cache = cache
    this.#services = services

    for (const path of watchedPaths) {
      records.subscribe(path, () => {
        this.#cached = null
      })
    }
  }

  async get(): Promise<EncodedList> {
    const cached = this.#cached
    return cached !== null && performance.now() - cached.builtAtMs < maxAgeMs ? cached : this.#rebuild.run()
  }

  async #build(): Promise<EncodedList> {
    const { store, images, descriptions, payments } = this.#services
    const { data }: { data: Product[] } = JSON.parse((await this.#cache.getListJson()).toString())
    const unitsInCarts = payments.activeOrders.countReservedUnits()

    const products = data.map(product => {
      const { name } = product
      const version = images.getVersion(name)
      const picture = version && `products/${encodeURIComponent(name)}/picture?v=${version}`
      return { ...product, inBaskets: unitsInCarts.get(name) ?? 0, text: descriptions.get(name), picture }
    })

    const json = Buffer.from(JSON.stringify({ data: products, state: store.state, now: Date.now() }))
    this.#cached = { json, gzipped: gzipSync(json), builtAtMs: performance.now() }
    return this.#cached
  }
}
