import { readFile } from 'node:fs/promises'
import {
  type BackoffOptions,
  backoffDelayMs,
  type Clock,
  type Command,
  type CommandResult,
  maxCommandsPerRequest,
  maxProducts,
  normalizeProductName,
  rethrowUnexpected,
  type SeedChanges,
  SeedProduct,
  sampleProducts,
  sleep,
} from '@bazaar/contract'
import { ConfigError, createValidator } from '@bazaar/service'
import Type from 'typebox'
import type { Catalog } from './catalog.ts'
import { type CatalogProduct, priceImportKeyPrefix, seedKeyPrefix, titleImportKeyPrefix } from './catalog-product.ts'
import { buildCommandKey, type CatalogCommandSender } from './command-sender.ts'
import type { ProductStore } from './product-store.ts'

const checkList = createValidator(Type.Array(SeedProduct, { maxItems: maxProducts }), 'the list')

type FirstProduct = SeedProduct & { quantity: number }

/** Reads the shop's products from a JSON file. Without a path, returns the demo products. Throws ConfigError. */
export async function readProductList(path: string | undefined): Promise<readonly SeedProduct[]> {
  if (path === undefined) return sampleProducts
  try {
    return checkList(JSON.parse(await readFile(path, 'utf8')))
  } catch (error) {
    throw new ConfigError(`products file ${path}: ${(error as Error).message}`)
  }
}

/** The backoff between attempts to add the products. It starts short, because the shop cannot open without them. */
const pauses: BackoffOptions = { initialMs: 20, maxMs: 1_000 }

interface ProductListDeps {
  catalog: Catalog
  commands: Pick<CatalogCommandSender, 'execute'>
  clock: Clock
  products: readonly FirstProduct[]
  /** The prefix of the commands' idempotency keys. In the log, only this prefix distinguishes demo products from real ones. */
  keyPrefix?: string
}

/** Writes a list of products into the log, and tries again until all of them are there. */
abstract class ListWork {
  protected readonly parts: ProductListDeps
  readonly #stopped = new AbortController()
  #running = false

  constructor(parts: ProductListDeps) {
    this.parts = parts
  }

  /** Makes one attempt, and returns true if nothing is left to do. */
  protected abstract attempt(): Promise<boolean>

  async run(): Promise<void> {
    if (this.#running) return

    this.#running = true
    const { signal } = this.#stopped
    for (let attempts = 1; !signal.aborted && !(await this.attempt()); attempts++) {
      await sleep(this.parts.clock, backoffDelayMs(attempts, pauses), signal)
    }

    this.#running = false
  }

  stop(): void {
    this.#stopped.abort()
  }
}

const seededKey = buildCommandKey('seeded', 'products')

/** Adds the initial products to a new shop. Several catalogs may do so at once, because they use the same idempotency keys. */
export class ProductSeeder extends ListWork {
  protected override async attempt(): Promise<boolean> {
    const { catalog, commands, products, keyPrefix = seedKeyPrefix } = this.parts
    if (catalog.products.isSeeded) return true

    const making = products.map(product => newProduct(product, buildCommandKey(keyPrefix, product.name)))
    try {
      for (let at = 0; at < making.length; at += maxCommandsPerRequest) {
        if (!(await commands.execute(making.slice(at, at + maxCommandsPerRequest))).every(isDone)) return false
      }
      return (await commands.execute([{ type: 'seeded', key: seededKey }])).every(isDone)
    } catch (error) {
      rethrowUnexpected(error)
      return false
    }
  }
}

/** Builds the command that adds a product. Prefers the old command type `product`, because older releases don't know `put`. */
function newProduct({ name, price, quantity, ...others }: FirstProduct, key: string): Command {
  const type = Object.keys(others).length === 0 ? 'product' : 'put'
  return { type, key, name, price, quantity, ...others }
}

/** Whether the command to add a product succeeded. `KEY_REUSED` counts as success: another catalog has added the product. */
function isDone({ error }: CommandResult): boolean {
  return error === undefined || error.reason === 'KEY_REUSED'
}

/**
 * Applies new products, prices and titles from the owner's product list to an existing shop. Each change in the list is applied
 * only once, so a later manual price change is kept. Existing stock is never changed, and no product is removed.
 */
export class ProductListSync extends ListWork {
  #changes: SeedChanges | null = null
  #applied = false
  /** The names of new products that the leader has refused, because the shop is full. */
  readonly #refused = new Set<string>()

  /** The changes made by importing the owner's product file at startup; null until the import has finished. */
  get changes(): SeedChanges | null {
    if (!this.#applied || this.#changes === null || this.#refused.size === 0) {
      return this.#applied ? this.#changes : null
    }

    const added = this.#changes.added.filter(name => !this.#refused.has(name))
    return { ...this.#changes, added, refused: [...this.#refused] }
  }

  protected override async attempt(): Promise<boolean> {
    this.#applied = false
    const { commands, catalog } = this.parts
    if (!catalog.products.isSeeded) return false

    const lines = matched(this.parts.products, catalog.products)
    this.#changes ??= changesOf(lines, catalog.products)
    const missing = lines.flatMap(line => (this.#refused.has(line.wanted.name) ? [] : (commandFor(line) ?? [])))

    for (let at = 0; at < missing.length; at += maxCommandsPerRequest) {
      const together = missing.slice(at, at + maxCommandsPerRequest)
      // A failed request is ignored, because the next attempt sends the missing products again.
      const results = (await commands.execute(together).catch(rethrowUnexpected)) ?? []
      for (const [place, { error }] of results.entries()) {
        const command = together[place] as Command & { name: string }
        if (error?.reason === 'INVALID') this.#refused.add(command.name)
      }
    }

    this.#applied = missing.length === 0
    return this.#applied
  }
}

/** A row of the owner's product list (`wanted`), and the matching product in the shop, which is null if the product is new. */
interface ListLine {
  wanted: FirstProduct
  product: Readonly<CatalogProduct> | null
}

/** Finds the shop's product for each row of the owner's product list. Matches by name or SKU first, and then by title. */
function matched(list: readonly FirstProduct[], products: ProductStore): ListLine[] {
  const byName = new Map<string, Readonly<CatalogProduct>>()
  const bySku = new Map<string, Readonly<CatalogProduct>>()
  for (const product of products.all()) {
    // The name is normalized, because older releases stored names exactly as they were typed.
    byName.set(normalizeProductName(product.name), product)
    if (product.sku !== undefined) bySku.set(product.sku, product)
  }

  const lines = list.map(
    (wanted): ListLine => ({
      wanted,
      product: products.get(wanted.name) ?? bySku.get(codeOf(wanted)) ?? byName.get(wanted.name) ?? null,
    }),
  )

  const taken = new Set(lines.map(({ product }) => product))
  for (const line of lines) {
    const known = line.product === null ? byName.get(line.wanted.title ?? '') : undefined
    if (known === undefined || known.sku !== undefined || taken.has(known)) continue
    taken.add(known)
    line.product = known
  }

  return lines
}

function codeOf({ name, sku = name }: FirstProduct): string {
  return sku
}

/** Returns the command that applies a row of the product list to the shop; null if the row has been applied before. */
function commandFor({ wanted, product }: ListLine): Command | null {
  if (product === null) return newProduct(wanted, buildCommandKey(priceImportKeyPrefix(null), wanted.name))

  const { name, listed } = product
  const { price, title = name } = wanted
  if (listed?.byOwner !== true || listed.price !== price) {
    return { type: 'product', key: buildCommandKey(priceImportKeyPrefix(listed), name), name, price }
  }

  const isCoded = wanted.title !== undefined || wanted.sku !== undefined
  const sku = isCoded ? codeOf(wanted) : name
  const isTitled = wanted.title === undefined || title === (listed.title ?? name)
  if (isTitled && (sku === name || sku === product.sku)) return null

  const named = { title: isTitled ? undefined : title, sku: sku === name ? undefined : sku }
  return { type: 'put', key: buildCommandKey(titleImportKeyPrefix(listed), name), name, ...named }
}

function changesOf(lines: readonly ListLine[], products: ProductStore): SeedChanges {
  const changes: SeedChanges = { added: [], repriced: [], overruled: [], unlisted: [] }
  for (const line of lines) {
    const { wanted, product } = line
    if (product === null) {
      changes.added.push(wanted.name)
    } else if (product.price === wanted.price) {
    } else if (commandFor(line) === null) {
      changes.overruled.push({ name: product.name, price: product.price, listed: wanted.price })
    } else {
      changes.repriced.push({ name: product.name, from: product.price, to: wanted.price })
    }
  }

  const onList = new Set(lines.map(({ product }) => product))
  for (const product of products.all()) {
    if (product.listed !== null && !onList.has(product)) changes.unlisted.push(product.name)
  }

  return changes
}
