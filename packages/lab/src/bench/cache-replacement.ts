import { randomUUID } from 'node:crypto'
import {
  formatCount,
  formatErrorForTerminal,
  getDisplayWidth,
  isInterrupted,
  pluralize,
  progress,
  truncateToWidth,
} from '@bazaar/cli/terminal'
import { ConnectionError } from '@bazaar/contract'
import { orderOneUnit } from '../workload/checkout-client.ts'
import { withCleanup } from '../workload/cleanup.ts'
import { createSeededRandom } from '../workload/seeded-random.ts'
import type { BenchOptions } from './bench-options.ts'
import { addTemporaryStock, type BenchmarkTarget, openBenchmarkTarget } from './experiment/benchmark-target.ts'
import { createLabReport, type LabReport } from './report.ts'

export interface CacheReplacementStep {
  name: string
  /** What happened in this step: a look-up that was a cache `hit` or `miss`, or an `order` of the product. */
  event: 'hit' | 'miss' | 'order'
  /** What an ideal LRU (least recently used) cache predicts for this step. If the step is an order, simply 'order'. */
  expected: 'hit' | 'miss' | 'order'
  /** The products that an LRU cache would hold after this step. The product that was used last comes first. */
  held: string[]
  /** The product that an LRU cache would have dropped in this step, or null. */
  evicted: string | null
}

export type CacheReplacementResult = Awaited<ReturnType<typeof traceCacheReplacement>>

const orderProbability = 0.125

export function runCacheReplacement(options: BenchOptions): Promise<CacheReplacementResult> {
  return withCleanup(async cleanUp => {
    const venue = await openBenchmarkTarget('on', options, cleanUp)
    // In an existing shop (--url), test orders are placed only if the stock can be restored afterwards.
    const mayBuy = options.url === null || (await addTemporaryStock(venue, cleanUp)) !== null
    return traceCacheReplacement(venue, options.runLength.iterations, mayBuy ? orderProbability : 0, options.seed)
  })
}

/** Fills the shop's cache, then looks up random products and compares each hit or miss with a simulated LRU cache. */
export async function traceCacheReplacement(
  { shopper, initialProducts: before, orders }: BenchmarkTarget,
  lookups: number,
  p: number,
  seed: number,
) {
  const entriesMax = (await shopper.cacheSize().catch(formatErrorForTerminal)) ?? 'the answer does not say'
  if (typeof entriesMax !== 'number') {
    throw new ConnectionError(`--replacement asks GET /cluster how many products the cache holds: ${entriesMax}`)
  }

  const products = before.map(({ name }) => name)
  const random = createSeededRandom(seed)
  const use = createLruModel(entriesMax)
  progress.startStage('watching the cache', lookups)

  for (const name of products) {
    await shopper.lookUp(name)
    use(name)
  }

  const steps: CacheReplacementStep[] = []
  for (let lookup = 0; lookup < lookups && !isInterrupted(); lookup += 1) {
    const name = random.pick(products)
    const { hit, product } = await shopper.lookUp(name)
    if (hit === null) {
      throw new ConnectionError(
        'the answers do not say whether they come from the cache: the header Cache-Status is missing',
      )
    }

    const { wasHeld, ...after } = use(name)
    steps.push({ name, event: hit ? 'hit' : 'miss', expected: wasHeld ? 'hit' : 'miss', ...after })
    progress.increment()
    const order = random.next() < p && product.quantity > 0 ? await orderOneUnit(shopper, name, randomUUID()) : null
    if (order === null) continue

    orders.push(order)
    const { held, evicted } = use(name)
    steps.push({ name, event: 'order', expected: 'order', held, evicted })
  }

  return { products, entriesMax, steps }
}

/** A model of the front-end's cache. It drops the product that was not looked up or ordered for the longest time. */
export function createLruModel(entriesMax: number) {
  let held: string[] = []
  return (name: string) => {
    const wasHeld = held.includes(name)
    const all = [name, ...held.filter(other => other !== name)]
    held = all.slice(0, entriesMax)
    return { wasHeld, held, evicted: all[entriesMax] ?? null }
  }
}

/** The width of the text diagram in characters. A longer diagram continues in another block below. */
const widthMax = 80
const nameLengthMax = 24
const gap = '  '

const marks = { hit: '●', miss: '○', order: '×' } as const

/** Draws the cache's contents after each step. The report fails if a hit or miss differs from that of an LRU cache. */
export function buildCacheReplacementReport({ products, entriesMax, steps }: CacheReplacementResult): LabReport {
  const lookups = steps.filter(({ event }) => event !== 'order')
  const hits = lookups.filter(({ event }) => event === 'hit').length
  const agreeing = lookups.filter(({ event, expected }) => event === expected).length
  return createLabReport({
    sections: [
      `What the cache holds over time: at most ${formatCount(entriesMax)} of ${pluralize(products.length, 'product')}\n` +
        `${marks.hit} hit   ${marks.miss} miss, now held   ${marks.order} ordered, still held   ─ held   (blank) not held`,
      ...picture(products, steps),
      `${formatCount(hits)} of ${formatCount(lookups.length)} look-ups were hits; ` +
        `${formatCount(agreeing)} of ${formatCount(lookups.length)} are as in an LRU cache of this size`,
    ],
    failures: agreeing === lookups.length ? [] : ['the cache did not drop the product that was unused for longest'],
    json: { entriesMax, steps },
  })
}

/** Draws the cache over time: a row per product, a column per request. ● is a hit, ○ a miss, × an order, ─ still cached. */
function picture(products: readonly string[], steps: readonly CacheReplacementStep[]): string[] {
  const labels = products.map(name => truncateToWidth(name, nameLengthMax))
  const labelWidth = Math.max(...labels.map(getDisplayWidth))
  const stepsPerBlock = widthMax - labelWidth - gap.length
  const cell = (product: string, { name, event, held }: CacheReplacementStep): string =>
    product === name ? marks[event] : held.includes(product) ? '─' : ' '

  return Array.from({ length: Math.ceil(steps.length / stepsPerBlock) }, (_, block) => {
    const shown = steps.slice(block * stepsPerBlock, (block + 1) * stepsPerBlock)
    const rows = products.map((product, at) => {
      const label = labels[at] as string
      const cells = shown.map(step => cell(product, step)).join('')
      return `${label}${' '.repeat(labelWidth - getDisplayWidth(label))}${gap}${cells}`.trimEnd()
    })

    return rows.join('\n')
  })
}
