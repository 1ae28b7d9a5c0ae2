import { formatErrorForTerminal, progress } from '@bazaar/cli/terminal'
import { isLocalMachineAddress } from '@bazaar/client'
import { ConnectionError } from '@bazaar/contract'
import { type CleanupStack, withCleanup } from '../../workload/cleanup.ts'
import { type ExperimentOptions, runExperiment } from '../../workload/experiment.ts'
import { compareStock, computeExpectedStock, verifyOrders } from '../../workload/verification.ts'
import type { BenchOptions, CacheMode } from '../bench-options.ts'
import { getSystemInfo, monitorCpuContention } from '../system-info.ts'
import { addTemporaryStock, type BenchmarkTarget, openBenchmarkTarget } from './benchmark-target.ts'

export type BenchmarkResult = Awaited<ReturnType<typeof runBenchmark>>
export type BenchmarkRun = Awaited<ReturnType<typeof runExperiment>> & { p: number; cache: CacheMode; clients: number }

/** Total warm-up iterations for a new test shop. Until V8 has compiled the code, requests take twice as long. */
const testShopWarmUpIterations = 20_000

/** Warm-up iterations per client for an existing shop (--url), which is already running and needs only a few. */
const deployedWarmUpIterations = 200
const maxWarmUpSeconds = 10

/** A run is aborted after this long without a successful response. 30 s is enough to survive a shop restart. */
const stallTimeoutsMs = { warmUp: 1_000, run: 30_000 }

/**
 * Runs the benchmark for each order probability, then verifies the orders and the stock. With `--cache both`, it
 * alternates between two shops, so that a temporary slowdown of the machine affects both.
 */
export function runBenchmark(options: BenchOptions, openTarget = openBenchmarkTarget) {
  const { url, seed, ratePerSecond, preload, probabilities, cacheModes } = options
  return withCleanup(async cleanup => {
    const sessions = []
    for (const cache of cacheModes) {
      const target = await openTarget(cache, options, cleanup)
      sessions.push(await startSession(target, options, cleanup))
    }

    // CPU contention can't be measured with a local --url, because that shop would count as another program.
    const isLocalUrl = url !== null && isLocalMachineAddress(new URL(url).hostname)
    const getContention = isLocalUrl ? null : monitorCpuContention()
    const runs: BenchmarkRun[] = []
    for (const p of probabilities) {
      for (const { measure } of sessions) runs.push(await measure(p))
    }

    const disturbance = getContention?.() ?? null
    const checks = []
    for (const { check } of sessions) checks.push(await check())
    const { network, initialProducts } = sessions[0] as BenchmarkTarget

    return {
      url,
      runs: cacheModes.flatMap(mode => runs.filter(({ cache }) => cache === mode)),
      /** The counters of the warm-up phase, whose latencies are not reported. */
      warmUp: sumFields(sessions.map(({ warmUp }) => warmUp)),
      verified: sumFields(checks.map(({ verified }) => verified)),
      /** The actual and expected stock. Null with --url, because other customers may have ordered too. */
      stock: url === null ? sumFields(checks.map(({ stock }) => stock)) : null,
      network,
      machine: getSystemInfo(),
      disturbance,
      seed,
      ratePerSecond,
      preload,
      products: initialProducts.length,
    }
  })
}

/** Warms a shop up. The session's `measure` then benchmarks the shop, and `check` verifies its orders and stock. */
async function startSession(target: BenchmarkTarget, options: BenchOptions, cleanup: CleanupStack) {
  const { cache, shopper, shoppers, initialProducts, orders } = target
  const { url, probabilities, clients, runLength, seed } = options
  const placesOrders = probabilities.some(p => p > 0)
  const restoreStock = url !== null && placesOrders ? await addTemporaryStock(target, cleanup) : async () => {}
  if (restoreStock === null) {
    throw new ConnectionError(
      `can't benchmark ${url}: it doesn't accept returns, so the benchmark would buy its products for real. ` +
        'Use --p 0 to measure only lookups',
    )
  }

  const runStage = (label: string, settings: Omit<ExperimentOptions, 'seed' | 'products' | 'orders'>) => {
    const isTimed = settings.runLength === runLength && Number.isFinite(runLength.seconds)
    if (isTimed) progress.startTimedStage(label, runLength.seconds)
    else progress.startStage(label, settings.runLength.iterations * clients)

    return runExperiment(shoppers, { ...settings, seed, products: initialProducts.map(({ name }) => name), orders })
  }

  const warmUpIterations = url === null ? Math.ceil(testShopWarmUpIterations / clients) : deployedWarmUpIterations
  const { order, givenUp, errors, errorMessages, iterations } = await runStage('warming up', {
    p: placesOrders ? 0.5 : 0,
    runLength: { iterations: warmUpIterations, seconds: maxWarmUpSeconds },
    ratePerSecond: null,
    stallTimeoutMs: stallTimeoutsMs.warmUp,
  })
  if (givenUp) throw new ConnectionError(`the shop failed while warming up: ${errorMessages[0]}`)

  const measure = async (p: number) => {
    const label = url === null ? `p = ${p}, cache ${cache}` : `p = ${p}`
    return { p, cache, clients, ...(await runStage(label, { ...options, p, stallTimeoutMs: stallTimeoutsMs.run })) }
  }

  const check = async () => {
    const restoreError = await restoreStock().then(() => null, formatErrorForTerminal)
    const verified = await verifyOrders(shoppers, orders)
    if (restoreError !== null) {
      verified.mismatches += 1
      verified.examples.push(`couldn't restore the stock: ${restoreError}`)
    }

    // A failed request for the final stock is ignored, so that the report still shows the measurements.
    const finalProducts = await shopper.products().catch(() => null)
    const { expected, actual, wrong } = compareStock(computeExpectedStock(initialProducts, orders), finalProducts ?? [])
    const stock = finalProducts === null ? { expected, actual: null, wrong: null } : { expected, actual, wrong }
    return { verified, stock }
  }

  return { ...target, warmUp: { iterations, orders: order.count, errors, errorMessages }, measure, check }
}

/** Merges objects field by field: numbers are added, lists are concatenated, and null in any object wins. */
function sumFields<Totals extends object>(objects: readonly Totals[]): Totals {
  const add = (a: unknown, b: unknown) => {
    if (Array.isArray(a)) return a.concat(b)
    return a === null || b === null ? null : Number(a) + Number(b)
  }

  return objects.reduce((sum, object) => {
    const fields = Object.entries(object).map(([name, value]) => [name, add(sum[name as keyof Totals], value)])
    return Object.fromEntries(fields)
  })
}
