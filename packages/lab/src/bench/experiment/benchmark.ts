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

/** Warm-up iterations for a new test shop, in total. Until V8 has compiled the code, requests take twice as long. */
const warmUpIterationsOwn = 20_000

/** Warm-up iterations per client for a shop given with `--url`. That shop is already running, so it needs little warm-up. */
const warmUpIterationsDeployed = 200
const warmUpSecondsMax = 10

/** The benchmark aborts after this many ms without a successful response. 30 s is long enough to survive a shop restart. */
const silenceMaxMs = { warmUp: 1_000, run: 30_000 }

/**
 * Runs the benchmark for each order probability, then verifies the orders and the stock. With `--cache both`, it alternates
 * between two shops, so that a slow moment of the machine affects both.
 */
export function runBenchmark(options: BenchOptions, open = openBenchmarkTarget) {
  const { url, seed, ratePerSecond, preload, probabilities, cacheModes } = options
  return withCleanup(async cleanUp => {
    const visits = []
    for (const cache of cacheModes) visits.push(await visit(await open(cache, options, cleanUp), options, cleanUp))

    // Watches for CPU load from other programs. Skipped for a local --url, whose shop would itself count as another program.
    const watch = url !== null && isLocalMachineAddress(new URL(url).hostname) ? null : monitorCpuContention()
    const runs: BenchmarkRun[] = []
    for (const p of probabilities) {
      for (const { measure } of visits) runs.push(await measure(p))
    }

    const disturbance = watch?.() ?? null
    const checks = []
    for (const { check } of visits) checks.push(await check())
    const { network, initialProducts: before } = visits[0] as BenchmarkTarget

    return {
      url,
      runs: cacheModes.flatMap(mode => runs.filter(({ cache }) => cache === mode)),
      /** The counters of the warm-up phase, whose latencies are not reported. */
      warmUp: addUp(visits.map(({ warmUp }) => warmUp)),
      verified: addUp(checks.map(({ verified }) => verified)),
      /** The actual and the expected stock. Null with --url, because other customers may have ordered, too. */
      stock: url === null ? addUp(checks.map(({ stock }) => stock)) : null,
      network,
      machine: getSystemInfo(),
      disturbance,
      seed,
      ratePerSecond,
      preload,
      products: before.length,
    }
  })
}

/** Warms a shop up. Returns two functions: `measure` benchmarks the shop, and `check` verifies its orders and stock. */
async function visit(venue: BenchmarkTarget, options: BenchOptions, cleanUp: CleanupStack) {
  const { cache, shopper, shoppers, initialProducts: before, orders } = venue
  const { url, probabilities, clients, runLength, seed } = options
  const isBuying = probabilities.some(p => p > 0)
  const giveBack = url !== null && isBuying ? await addTemporaryStock(venue, cleanUp) : async () => {}
  if (giveBack === null) {
    const why = 'it takes nothing back, so the benchmark would really buy its products'
    throw new ConnectionError(`${url} is not measured: ${why}. With --p 0, only look-ups are measured`)
  }

  const run = (label: string, how: Omit<ExperimentOptions, 'seed' | 'products' | 'orders'>) => {
    if (how.runLength === runLength && Number.isFinite(runLength.seconds))
      progress.startTimedStage(label, runLength.seconds)
    else progress.startStage(label, how.runLength.iterations * clients)
    return runExperiment(shoppers, { ...how, seed, products: before.map(({ name }) => name), orders })
  }

  const warmUpIterations = url === null ? Math.ceil(warmUpIterationsOwn / clients) : warmUpIterationsDeployed
  const { order, givenUp, errors, errorMessages, iterations } = await run('warming up', {
    p: isBuying ? 0.5 : 0,
    runLength: { iterations: warmUpIterations, seconds: warmUpSecondsMax },
    ratePerSecond: null,
    stallTimeoutMs: silenceMaxMs.warmUp,
  })
  if (givenUp) throw new ConnectionError(`the shop failed while warming up: ${errorMessages[0]}`)

  const measure = async (p: number) => {
    const label = url === null ? `p = ${p}, cache ${cache}` : `p = ${p}`
    return { p, cache, clients, ...(await run(label, { ...options, p, stallTimeoutMs: silenceMaxMs.run })) }
  }

  const check = async () => {
    const trouble = await giveBack().then(() => null, formatErrorForTerminal)
    const verified = await verifyOrders(shoppers, orders)
    if (trouble !== null) {
      verified.mismatches += 1
      verified.examples.push(`not everything could be given back: ${trouble}`)
    }

    // A failed request for the final stock is ignored, so that the report still shows the measurements.
    const after = await shopper.products().catch(() => null)
    const { expected, actual, wrong } = compareStock(computeExpectedStock(before, orders), after ?? [])
    return { verified, stock: { expected, actual: after && actual, wrong: after && wrong } }
  }

  return { ...venue, warmUp: { iterations, orders: order.count, errors, errorMessages }, measure, check }
}

/** Merges objects field by field: numbers are added and lists are joined. A field that is null in any object stays null. */
function addUp<Part extends object>(parts: readonly Part[]): Part {
  const add = (one: unknown, other: unknown) => {
    if (Array.isArray(one)) return one.concat(other)
    return one === null || other === null ? null : Number(one) + Number(other)
  }

  return parts.reduce((sum, part) => {
    const fields = Object.entries(part).map(([name, value]) => [name, add(sum[name as keyof Part], value)])
    return Object.fromEntries(fields)
  })
}
