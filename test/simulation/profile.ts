import type { Product } from '@bazaar/contract'
import type { NetworkQuality } from './network.ts'
import type { Random } from './random.ts'
import type { ActionWeights } from './shopper.ts'

/** What kind of run a seed makes: the size of the shop, the load, and how bad things get. */
export interface SimulationProfile {
  readonly replicas: number
  readonly catalogs: number
  readonly frontends: number
  readonly shoppers: number
  /** Milliseconds between two requests of a shopper, on average. */
  readonly thinkTimeMs: number
  readonly actionWeights: ActionWeights
  /** Share of the orders that sell. With few of them, most products are out of stock. */
  readonly returnRate: number
  readonly products: readonly Product[]
  readonly restockIntervalMs: number
  readonly maxCacheEntries: number
  readonly quality: NetworkQuality
  /** Entries that the log has from the start: more than fit one message, or a replica's memory of recent lines. */
  readonly initialLogEntries: number
  /** Customers come while the log has its older format yet: all but plain orders is refused at first. */
  readonly startsBeforeFormatUpgrade: boolean
  /** Milliseconds under load, and faults in them. */
  readonly loadDurationMs: number
  readonly faultCount: number
}

const plainOrdersOnly = { basket: 0, alter: 0, withdraw: 0, limit: 0 }
const fewBaskets = { basket: 10, alter: 3, withdraw: 0.5, limit: 0 }
const manyBaskets = { basket: 50, alter: 15, withdraw: 0.5, limit: 0 }
const limitedBaskets = { ...manyBaskets, limit: 5 }

const productNames = ['Tux', 'Fox', 'Crab', 'Gopher', 'Kite']

export function generateProfile(random: Random): SimulationProfile {
  const names = productNames.slice(0, 2 + random.nextInt(4))
  const slowest = random.pick([0.3, 0.3, 3, 15])
  return {
    replicas: random.chance(0.9) ? 3 : 5,
    catalogs: 1 + random.nextInt(2),
    frontends: 2 + random.nextInt(2),
    shoppers: 2 + random.nextInt(8),
    thinkTimeMs: random.pick([10, 30, 100]),
    actionWeights: {
      order: random.pick([20, 50]),
      ...random.pick([plainOrdersOnly, fewBaskets, manyBaskets, limitedBaskets]),
      repeat: 5,
      reuse: 1,
      stock: 3,
      lookup: random.pick([10, 60]),
      list: 3,
      query: 15,
      orders: 4,
    },
    returnRate: random.pick([0.05, 0.2, 0.4]),
    products: names.map((name, at) => ({ name, price: at + 0.5, quantity: random.pick([0, 2, 10, 50]) })),
    restockIntervalMs: random.pick([0, 100, 600]),
    maxCacheEntries: random.pick([2, 10, 10]),
    quality: {
      delayMs: [0.05, slowest],
      lossRate: random.pick([0, 0, 0.01, 0.1]),
      duplicationRate: random.pick([0, 0, 0.05]),
      reorderRate: random.pick([0, 0, 0.1]),
    },
    initialLogEntries: random.chance(0.03) ? 5000 : 0,
    startsBeforeFormatUpgrade: random.chance(0.15),
    loadDurationMs: random.between(1000, 4000),
    faultCount: random.pick([4, 8, 12, 20]),
  }
}
