import t, { type Test } from 'tap'
import { type BenchArguments, parseBenchOptions } from '../src/bench/bench-options.ts'
import { runBenchmark } from '../src/bench/experiment/benchmark.ts'
import { buildBenchmarkReport } from '../src/bench/experiment/benchmark-report.ts'
import { parseSystemCpuTimes } from '../src/bench/system-info.ts'
import { createSeededRandom } from '../src/workload/seeded-random.ts'
import { estimateMean, estimateRatio } from '../src/workload/statistics.ts'
import { countSlices, runInSlices } from '../src/workload/time-slices.ts'
import { FakeShop } from './fake-shop.ts'

t.test('the confidence interval comes from the differences between time slices', async t => {
  const repeat = (count: number, totalMs: number) => Array.from({ length: 10 }, () => ({ count, totalMs }))
  t.strictSame(estimateMean([...repeat(100, 200), ...repeat(50, 100)]), { value: 2, ci95: 0 })

  // With equal counts, this is Student's interval for the slices' means, which are ten times 1 and ten times 3.
  const uneven = estimateMean([...repeat(100, 100), ...repeat(100, 300)])
  t.strictSame([uneven.value, uneven.ci95?.toFixed(3)], [2, (2.093 / Math.sqrt(19)).toFixed(3)])

  t.equal(estimateMean([...repeat(300, 300), ...repeat(100, 300)]).value, 1.5, 'every call counts equally')
  t.strictSame(estimateMean(repeat(100, 200).slice(1)), { value: 2, ci95: null }, 'too few slices')
  t.strictSame(estimateMean([]), { value: null, ci95: null })
})

t.test("a ratio's interval ignores shared slowdowns, and covers the true value 99% of the time", async t => {
  const random = createSeededRandom(1)
  const estimates = Array.from({ length: 1000 }, () => {
    const slowdowns = Array.from({ length: 100 }, () => 1 + 3 * random.next())
    const measure = (ms: number) =>
      slowdowns.map(slowdown => ({ count: 100, totalMs: ms * slowdown * (90 + 20 * random.next()) }))
    return estimateRatio(measure(1), measure(2))
  })

  const covered = estimates.filter(({ value, ci95 }) => Math.abs(value - 0.5) <= ci95).length
  t.ok(covered > 980 && covered < 998, `${covered} of 1,000`)
  t.ok(estimates.every(({ ci95 }) => ci95 < 0.025))
})

t.test('workloads alternate, take turns going first, and get all their iterations', async t => {
  const log: string[] = []
  const create = (name: string) => ({ run: async ({ iterations }) => void log.push(`${name}${iterations}`) })

  await runInSlices([[create('a'), create('b')], [create('c')]], { iterations: 8, seconds: Infinity }, 3)
  t.equal(log.join(' '), 'a2 b2 c2 b3 a3 c3 a3 b3 c3')
})

t.test('a slow or distant shop gets fewer and longer slices', async t => {
  const counts = [0.01, 1, 100, 2500].map(ms => countSlices({ iterations: Infinity, seconds: 5 }, ms))
  t.strictSame(counts, [1000, 250, 10, 2])
  t.equal(countSlices({ iterations: 3, seconds: Infinity }, 1), 3, 'no slice is empty')
})

/** Benchmarks two shops on a simulated machine that keeps getting slower. */
function measureWithDrift(t: Test, requestMs: Record<string, number>, args: BenchArguments = {}) {
  const random = createSeededRandom(1)
  let now = 0
  // `t.intercept` would record a stack trace for each of these many calls.
  performance.now = () => now
  t.teardown(() => Reflect.deleteProperty(performance, 'now'))

  return runBenchmark(parseBenchOptions({ cache: 'both', p: '0,0.8', clients: '1', ...args }), cache => {
    const delayMs = () => {
      now += requestMs[cache] * (1 + now / 10_000) * (0.5 + random.next())
      return 0
    }
    return new FakeShop({ delayMs, products: [{ name: 'Tux', price: 1, quantity: 1e6 }] }).createTarget(cache)
  })
}

t.test("drift doesn't look like a difference between identical shops", async t => {
  const { text } = buildBenchmarkReport(await measureWithDrift(t, { on: 0.5, off: 0.5 }))
  t.equal(text.match(/ (0|-?[12])% ± [1-4]% \*$/gm)?.length, 2, text)
})

t.test("drift doesn't change a real saving", async t => {
  const { text, json } = buildBenchmarkReport(await measureWithDrift(t, { on: 0.4, off: 0.5 }, { iterations: '2000' }))
  t.notMatch(text, 'no clear difference')
  t.strictSame(
    json.savings.map(({ p, value }) => [p, Math.abs(value - 0.2) < 0.02]),
    [
      [0, true],
      [0.8, true],
    ],
  )
})

t.test('a run that is too short for an interval says so', async t => {
  const { text } = buildBenchmarkReport(await measureWithDrift(t, { on: 0.1, off: 0.5 }, { iterations: '3' }))
  t.match(text, /\d% \*\n.*\n\* too few slices for an interval\n/s)
})

t.test("time that the hypervisor stole isn't blamed on other programs", async t => {
  t.strictSame(parseSystemCpuTimes('cpu  40 1 12 25 3 1 4 14 0 0\ncpu0 1 2 3'), { total: 1000, busy: 580 })
})
