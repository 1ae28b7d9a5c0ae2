import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Cluster } from '@bazaar/cluster'
import { socketPath } from '@bazaar/data-directory'
import t, { type Test } from 'tap'
import { buildLimitsReport, type LimitsResult } from '../src/bench/baseline/limits.ts'
import { type BenchArguments, parseBenchOptions } from '../src/bench/bench-options.ts'
import {
  buildCacheReplacementReport,
  type CacheReplacementStep,
  createLruModel,
  traceCacheReplacement,
} from '../src/bench/cache-replacement.ts'
import type { ComparisonResult } from '../src/bench/comparison/comparison.ts'
import { type EvaluationResult, renderEvaluationMarkdown } from '../src/bench/evaluation.ts'
import { type BenchmarkResult, runBenchmark } from '../src/bench/experiment/benchmark.ts'
import { buildBenchmarkReport, formatBenchmarkCsv } from '../src/bench/experiment/benchmark-report.ts'
import type { BenchmarkTarget, openBenchmarkTarget } from '../src/bench/experiment/benchmark-target.ts'
import { evaluateGrowthTargets, type GrowthResult, measureCatchUp, measureRestart } from '../src/bench/growth/growth.ts'
import { type LinePlot, renderLinePlotSvg } from '../src/bench/line-plot.ts'
import type { LoadGenerator } from '../src/bench/load-generator.ts'
import { buildBenchmarkPlot, buildFailoverPlot } from '../src/bench/plots.ts'
import { loadPngRenderer } from '../src/bench/report.ts'
import { ChaosHistory } from '../src/chaos/chaos-history.ts'
import { parseChaosOptions } from '../src/chaos/chaos-options.ts'
import type { Shopper } from '../src/workload/checkout-client.ts'
import { summarizeLatencies } from '../src/workload/statistics.ts'
import { defaultProducts, FakeShop, type FakeShopOptions } from './fake-shop.ts'

const benchmarkText = (result: BenchmarkResult) => buildBenchmarkReport(result).text
const benchmarkJson = (result: BenchmarkResult) => buildBenchmarkReport(result).json
const benchmarkPassed = (result: BenchmarkResult) => buildBenchmarkReport(result).failures.length === 0
const replacementPassed = (steps: CacheReplacementStep[]) =>
  buildCacheReplacementReport({ products: [], entriesMax: 2, steps }).failures.length === 0
const replacementText = (products: string[], entriesMax: number, steps: CacheReplacementStep[]) =>
  buildCacheReplacementReport({ products, entriesMax, steps }).text

const given: BenchArguments = { p: '0,0.8', clients: '2', seed: '5', limits: false, replacement: false }

const machine = { cpu: 'Test CPU', cores: 2, memoryGiB: 4, system: 'Linux', node: '24' }

/** Opens a shop in memory for each setting of the cache. */
const shopsIn =
  (shops = new Map<string, FakeShop>(), options: FakeShopOptions = {}): typeof openBenchmarkTarget =>
  (cache, { clients }, cleanUp) => {
    const shop = new FakeShop(options)
    shops.set(cache, shop)
    cleanUp.add(() => shops.delete(cache))
    return shop.createTarget(cache, clients)
  }

const summary = (mean: number | null) =>
  mean === null
    ? { count: 0, mean, ci95: null, p50: null, p99: null, max: null }
    : { count: 1000, mean, ci95: 0.01, p50: mean, p99: mean * 4, max: mean * 20 }

const run = (p: number, cache: 'on' | 'off', lookup: number, order: number | null) => ({
  p,
  cache,
  clients: 5,
  iterations: 1000,
  elapsedMs: 500,
  lookup: summary(lookup),
  order: summary(order),
  lookupAndOrder: summary(lookup + p * (order ?? 0)),
  perSecond: 3600.4,
  cacheHitRatio: cache === 'on' ? 0.8312 : 0,
  refused: 0,
  soldOut: 0,
  lateStarts: 0,
  missedStarts: 0,
  errors: 0,
  errorMessages: [],
  givenUp: false,
})

const example: BenchmarkResult = {
  url: null,
  runs: [run(0, 'on', 0.31, null), run(0.8, 'on', 0.42, 1.5), run(0, 'off', 0.62, null), run(0.8, 'off', 0.75, 1.52)],
  warmUp: { iterations: 40_000, orders: 20_056, errors: 0, errorMessages: [] },
  verified: { orders: 21_656, mismatches: 0, unread: 0, examples: [] },
  stock: { expected: 23_998_400, actual: 23_998_400, wrong: 0 },
  network: summarizeLatencies([0.08, 0.09, 0.1]),
  machine,
  disturbance: 0.01,
  seed: 1,
  ratePerSecond: null,
  preload: 0,
  products: 12,
}

t.test('options are read, and every mistake is named with its option, rule and value', async t => {
  const folder = t.testdir({ 'kept.json': 'kept' })
  const options = parseBenchOptions({ ...given, cache: 'both', plot: `${folder}/a.svg` })
  t.match(options, { probabilities: [0, 0.8], clients: 2, runLength: { iterations: 200 }, cacheModes: ['on', 'off'] })
  t.match(parseBenchOptions({ ...given, seconds: '2.5', rate: '100' }), {
    runLength: { seconds: 2.5 },
    ratePerSecond: 100,
  })
  t.match(parseBenchOptions({ ...given, url: 'http://shop.example:8080/' }), { url: 'http://shop.example:8080' })

  const mistakes: [Partial<BenchArguments>, RegExp][] = [
    [{ p: '0,1.2' }, /--p must be a number 0\.\.1, got "1\.2"/],
    [{ p: '' }, /--p must be a number 0\.\.1, got ""/],
    [{ clients: '0' }, /--clients must be an integer 1\.\.1000, got "0"/],
    [{ clients: '1.5' }, /--clients must be an integer/],
    [{ iterations: 'many' }, /--iterations must be an integer .* got "many"/],
    [{ iterations: '5', seconds: '5' }, /--iterations cannot be used with --seconds/],
    [{ seconds: '0' }, /--seconds must be a number 0\.1\.\.3600, got "0"/],
    [{ rate: '-1' }, /--rate must be a number/],
    [{ cache: 'maybe' }, /--cache must be one of on, off, both, got "maybe"/],
    [{ url: 'ftp://x' }, /--url must be an http or https address without a path, got "ftp:\/\/x"/],
    [{ url: 'http://u:p@x/shop?a=b' }, /--url must be an http or https address without a path, got/],
    [{ json: '' }, /--json cannot be written: it has no name/],
    [{ json: `${folder}/new/` }, /--json cannot be written: ENOENT: there is no folder/],
    [{ json: `${folder}/a`, csv: `${folder}/./a` }, /each result needs a file of its own, got .*\/a twice/],
    [{ url: 'http://x', cache: 'on' }, /--url cannot be used with --cache/],
    [{ url: 'http://x', preload: '5' }, /--url cannot be used with --preload/],
    [{ json: `${folder}/none/a.json` }, /--json cannot be written: ENOENT/],
    [{ csv: folder }, /--csv cannot be written: EISDIR/],
    [{ plot: `${folder}/none/a.png` }, /--plot cannot be written/],
    [{ evaluation: `${folder}/none/a.md` }, /--evaluation cannot be written/],
    [{ plot: 'a.jpg' }, /--plot must be a file ending in \.svg or \.png, got "a\.jpg"/],
    [{ limits: true, url: 'http://x' }, /--limits cannot be used with --url/],
    [{ replacement: true, rate: '5' }, /--replacement cannot be used with --rate/],
    [{ replacement: true, limits: true }, /--limits cannot be used with --replacement/],
    [{ limits: true, plot: 'a.svg' }, /--limits cannot be used with --plot/],
    [{ limits: true, clients: '3' }, /--limits cannot be used with --clients/],
    [{ replacement: true, p: '0.3' }, /--replacement cannot be used with --p/],
    [{ evaluation: 'a.md', clients: '3' }, /--evaluation cannot be used with --clients/],
    [{ json: '-', csv: '-' }, /each result needs a file of its own, got - twice/],
    [{ seed: '-1' }, /--seed must be an integer/],
  ]

  for (const [mistake, message] of mistakes) {
    t.throws(
      () => parseBenchOptions({ limits: false, replacement: false, ...mistake }),
      { name: 'CommandLineError', message },
      String(message),
    )
  }

  parseBenchOptions({ ...given, json: `${folder}/kept.json` })
  t.strictSame(readdirSync(folder), ['kept.json'], 'trying whether a file can be written leaves nothing')
  t.equal(readFileSync(`${folder}/kept.json`, 'utf8'), 'kept')
})

t.test('the benchmark measures each cache and probability and verifies what it ordered', async t => {
  const shops = new Map<string, FakeShop>()
  const options = parseBenchOptions({ ...given, iterations: '20', cache: 'both' })
  const result = await runBenchmark(options, shopsIn(shops))
  t.strictSame(
    result.runs.map(({ p, cache, iterations }) => [p, cache, iterations]),
    [
      [0, 'on', 40],
      [0.8, 'on', 40],
      [0, 'off', 40],
      [0.8, 'off', 40],
    ],
  )
  t.equal(result.verified.mismatches, 0)
  t.ok(result.verified.orders > 48, `${result.verified.orders} orders, those of the warm-up among them`)
  t.equal(result.stock?.actual, result.stock?.expected)
  t.equal(result.stock?.wrong, 0)
  t.ok(benchmarkPassed(result))

  const deployed = await runBenchmark(parseBenchOptions({ ...given, iterations: '5', url: 'http://x' }), shopsIn(shops))
  t.equal(deployed.stock, null, 'others may have ordered at a deployment too')
  t.equal(shops.size, 0, 'every shop was closed')
})

t.test('a running shop is as before: it gets back what was bought, or nothing is bought', async t => {
  const few = defaultProducts.map(product => ({ ...product, quantity: 5 }))

  const measure = async (p: string, takesBack: boolean) => {
    const options = parseBenchOptions({ ...given, p, url: 'http://shop' })
    const shop = new FakeShop({ products: few, acceptsReturns: takesBack })
    const result = await runBenchmark(options, cache => shop.createTarget(cache, 2)).catch((error: Error) => error)
    return { result, orders: shop.orders.length, stock: [...shop.stock.values()] }
  }

  const samples = await measure('0,0.8', true)
  t.ok(benchmarkPassed(samples.result as BenchmarkResult))
  t.match(samples, { result: { runs: [{ soldOut: 0 }, { soldOut: 0, refused: 0 }] }, stock: few })
  t.ok(samples.orders > 100)

  const message = /^http:\/\/shop is not measured: it takes nothing back, .* With --p 0, only look-ups are measured$/
  t.match(await measure('0,0.8', false), { result: { name: 'ConnectionError', message }, orders: 0, stock: few })
  const lookups = await measure('0', false)
  t.ok(benchmarkPassed(lookups.result as BenchmarkResult))
  t.match(lookups, { result: { runs: [{ iterations: 400 }] }, orders: 0, stock: few })
})

t.test('errors, mismatches and a wrong stock make it fail', async t => {
  t.ok(benchmarkPassed(example))
  t.notOk(benchmarkPassed({ ...example, runs: [{ ...run(0, 'on', 1, null), errors: 1 }] }))
  t.notOk(
    benchmarkPassed({ ...example, verified: { orders: 1, mismatches: 1, unread: 0, examples: ['order 1: gone'] } }),
  )
  t.notOk(benchmarkPassed({ ...example, stock: { expected: 5, actual: 6, wrong: 1 } }))

  const untold = { ...example, stock: { expected: 5, actual: null, wrong: null } }
  t.match(benchmarkText(untold), /\nstock: could not be read\n\nthe stock is not as the orders leave it\nFAILED$/)
  const swapped = { ...example, stock: { expected: 5, actual: 5, wrong: 2 } }
  t.match(benchmarkText(swapped), /\nstock: 5 units, but 5 expected, wrong for 2 products\n\n.*\nFAILED$/)

  const bad = {
    ...example,
    warmUp: { iterations: 1, orders: 0, errors: 0, errorMessages: [] },
    verified: { orders: 1, mismatches: 1, unread: 0, examples: ['order 1: gone'] },
    stock: { expected: 5, actual: 6, wrong: 1 },
  }
  t.match(benchmarkJson(bad), { passed: false, verified: bad.verified }, 'also where only the JSON is read')
  t.match(
    benchmarkText(bad),
    /1 order read back, 1 differ\n {2}order 1: gone\nstock: 6 units, but 5 expected, wrong for 1 product\n\n.*\n.*\nFAILED$/,
  )
})

t.test('an error of the warm-up is told and fails the check; a shop that answers nothing is not measured', async t => {
  const options = parseBenchOptions({ ...given, p: '0,0', iterations: '5', url: 'http://x' })
  const failing = (failures: number) => (cache: BenchmarkTarget['cache']) =>
    Object.assign(new FakeShop(), { failures }).createTarget(cache, 2)
  const result = await runBenchmark(options, failing(2))
  t.match(result, { warmUp: { iterations: 400, errors: 2 }, runs: [{ errors: 0 }, { errors: 0 }] })
  t.notOk(benchmarkPassed(result))
  t.match(benchmarkText(result), /\n2 requests failed\nerror: connection reset\nFAILED$/)

  const nothing = runBenchmark(options, failing(Number.POSITIVE_INFINITY))
  await t.rejects(nothing, { message: 'the shop failed while warming up: connection reset' })
})

t.test('the text reads well', async t => t.matchSnapshot(benchmarkText(example)))

t.test('what is special about a run is told', async t => {
  const failed = { ...run(0.8, 'on', 0.6, 1.5), errors: 2, errorMessages: ['connection reset', 'connection reset'] }
  const warmUp = { iterations: 1, orders: 0, errors: 0, errorMessages: [] }
  const special = { ...example, runs: [failed, run(0.8, 'off', 0.4, 1.5)], preload: 5000, disturbance: 0.3, warmUp }
  const text = benchmarkText(special)
  t.match(text, / · seed 1, 5,000 orders stored before\n/)
  t.match(text, /1 iteration to warm up is not counted\n/)
  t.match(text, /Disturbed: other programs took 30 %/)
  t.match(
    buildBenchmarkPlot(special).subtitle,
    /^Disturbed: other programs took 30 % of the processor time · 5 clients, /,
  )
  t.match(
    text,
    /differ\nstock: .*\n\nDisturbed: .*\n\n2 requests failed\nerror: connection reset\nFAILED$/,
    'an error is told once',
  )
})

t.test('a run in which much was sold out is not compared, and says why', async t => {
  const text = benchmarkText({
    ...example,
    url: 'http://shop.example',
    runs: [run(0.6, 'on', 0.4, 1.5), { ...run(0.8, 'on', 0.4, 1.5), refused: 300, soldOut: 500 }],
  })
  t.match(text, /\nhttp:\/\/shop\.example, from clients on 2 × Test CPU/)
  t.match(
    text,
    /\n\nat p 0\.8 cache on, 800 of 1,000 iterations were sold out or failed: the average is not compared\n\n/,
  )
})

t.test('nor does a figure of a run in which much was sold out stand beside others', async t => {
  const runs = [run(0.6, 'on', 0.4, 1.5), { ...run(0.8, 'on', 0.4, 1.5), soldOut: 800 }]
  const result = { ...example, runs: [...runs, run(0.6, 'off', 0.8, 1.5), run(0.8, 'off', 0.8, 1.5)] }
  const points = buildBenchmarkPlot(result).series.map(({ name, points }) => [name, points.map(({ x }) => x)])
  t.match(points, [
    ['look-up', [0.6, 0.8]],
    ['order', [0.6]],
    ['look-up + order', [0.6]],
  ])
  t.match(benchmarkJson(result), {
    runs: [{ originalReportMs: 90.48 }, { originalReportMs: null }, { originalReportMs: 90.48 }, {}],
  })
})

t.test('nor is one in which much failed, or whose shop was given up', async t => {
  const failed = { ...run(0.6, 'on', 0.4, 1.5), errors: 11 }
  const hung = { ...run(0.8, 'on', 0.4, 1.5), errors: 3, givenUp: true }
  const result = { ...example, runs: [{ ...run(0.4, 'on', 0.4, 1.5), errors: 10 }, failed, hung] }
  t.match(benchmarkText(result), /\n\nat p 0\.6 cache on, 11 of 1,000 iterations .*\nat p 0\.8 cache on, 3 of/)
  t.match(buildBenchmarkPlot(result).series[2], { name: 'look-up + order', points: [{ x: 0.4 }] })
  t.match(benchmarkJson(result), { runs: [{}, { originalReportMs: null }, { originalReportMs: null }] })
})

t.test('the same p twice is two runs, each with orders of its own', async t => {
  const options = parseBenchOptions({ ...given, p: '1,1', iterations: '20' })
  const result = await runBenchmark(options, shopsIn())
  t.ok(benchmarkPassed(result), result.verified.examples.join())
})

t.test('what was asked for is told as it was, and how far a rate was from what was reached', async t => {
  const runs = [run(0.2, 'on', 1, 1), run(0.2, 'on', 2, 1), run(0.2, 'off', 4, 1), run(0.2, 'off', 8, 1)]
  const twice = renderEvaluationMarkdown({ ...evaluation, benchmark: { ...example, runs } })
  t.match(twice, '| 0.2 | 1.20±0.010 | 4.20±0.010 | 57.47 |\n| 0.2 | 2.20±0.010 | 8.20±0.010 |', 'the same p twice')

  const tiny = { ...example, runs: [run(0.00001, 'on', 1, 1)], ratePerSecond: 0.00001 }
  t.match(benchmarkJson(tiny), { runs: [{ p: 0.00001 }], ratePerSecond: 0.00001 })
  t.match(formatBenchmarkCsv(tiny), /^0\.00001,on,/m)

  const timed = { ...example, runs: [{ ...run(0.2, 'on', 1, 1), iterations: 1161 }] }
  t.match(benchmarkJson(timed), { runs: [{ iterations: 232 }] }, 'the clients of a timed run differ by some')
  t.match(formatBenchmarkCsv(timed), /^0\.2,on,5,232,1000,/m)

  const open = { ...run(0.2, 'on', 1, 1), lateStarts: 900, missedStarts: 500 }
  const missed = { ...example, runs: [open], ratePerSecond: 20_000 }
  t.match(benchmarkText(missed), /^ *p .* errors +late +never\n.*\n0\.2 .* 0 +900 +500$/m)
  t.match(formatBenchmarkCsv(missed), /,lateStarts,missedStarts\n.*,900,500\n/s)

  const rare = { ...example, runs: [{ ...run(0, 'on', 1, null), iterations: 2, perSecond: 0.4 }] }
  t.match(benchmarkJson(rare), { runs: [{ iterations: 1, perSecond: 0.4 }] })
  t.match(benchmarkText(rare), /^0 {2}on +0\.4 +83 %/m)
  t.match(benchmarkText({ ...example, runs, ratePerSecond: 0.3 }), /at 0\.3 a second \(open loop\)/)

  const unread = { orders: 1_133, mismatches: 0, unread: 2_000, examples: [] }
  t.match(
    benchmarkText({ ...example, verified: unread }),
    /1,133 orders read back, .*, 0 differ, 2,000 could not be read/,
  )
  t.notOk(benchmarkPassed({ ...example, verified: unread }))
})

t.test('the JSON has what the contract names', async t => {
  t.match(JSON.parse(JSON.stringify(benchmarkJson(example))), {
    runs: [
      {
        p: 0,
        cache: 'on',
        clients: 5,
        iterations: 200,
        lookup: { count: 1000, mean: 0.31, p50: 0.31, p99: 1.24, max: 6.2, ci95: 0.01 },
        order: { count: 0, mean: null },
        lookupAndOrder: { mean: 0.31 },
        perSecond: 3600.4,
        cacheHitRatio: 0.8312,
        refused: 0,
        errors: 0,
        originalReportMs: 45.98,
      },
      { p: 0.8, originalReportMs: 111.17 },
      { cache: 'off' },
      {},
    ],
    warmUp: { iterations: 40_000, orders: 20_056, errors: 0 },
    verified: { orders: 21_656, mismatches: 0, unread: 0 },
    passed: true,
  })
})

t.test('the CSV has a column for each figure and a line for each run', async t => {
  const [header, ...lines] = formatBenchmarkCsv(example).trimEnd().split('\n')
  t.match(header, /^p,cache,clients,iterations,lookup_count,lookup_mean,lookup_ci95,/)
  t.equal(lines.length, 4)
  t.match(lines[0], /^0,on,5,200,1000,0\.31,0\.01,0\.31,1\.24,6\.2,0,,,,,,1000,/)
  t.match(formatBenchmarkCsv({ ...example, runs: [run(0, 'on', 1 / 3, null)] }), /,0\.3333,0\.01,/, 'to 0.1 µs')
  for (const line of lines) t.equal(line.split(',').length, header?.split(',').length)
})

t.test('the plot names its axes with units, has a legend, and follows the colour scheme', async t => {
  const svg = renderLinePlotSvg(buildBenchmarkPlot(example))
  const texts = [...svg.matchAll(/<text[^>]*>([^<]+)<\/text>/g)].map(([, text]) => text)
  for (const text of [
    'average latency (ms)',
    'p, the probability that an order follows a look-up',
    'look-up + order',
  ]) {
    t.ok(texts.includes(text), text)
  }

  t.ok(texts.includes('order, no cache'))
  t.match(svg, /^<svg [^>]*xmlns="http:\/\/www.w3.org\/2000\/svg"/)
  t.match(svg, /@media \(prefers-color-scheme:dark\)/)
  t.notMatch(svg, /NaN|undefined/)
  t.equal(svg, renderLinePlotSvg(buildBenchmarkPlot(example)), 'the same result gives the same file')

  const third = renderLinePlotSvg(buildBenchmarkPlot({ ...example, runs: [run(1 / 3, 'on', 1, 1)] }))
  t.match(third, />0\.333<\/text>/, 'a label that would not fit is rounded')
  const rare = renderLinePlotSvg(buildBenchmarkPlot({ ...example, runs: [run(0.00001, 'on', 1, 1)] }))
  t.match(rare, />0\.00001<\/text>/, 'and a small one is not 0')

  const cpu = 'Processor of Many Words & Marks™ with 96 Cores @ 2.50GHz'
  const long = renderLinePlotSvg(buildBenchmarkPlot({ ...example, machine: { ...machine, cpu } }))
  t.match(
    long,
    />5 clients, 4,000 iterations, seed 1, bars: .* · 2 × Processor of Many Words &amp; Marks.*…<\/text>/,
    'what is too long is cut',
  )

  const png = (await loadPngRenderer())(svg)
  t.strictSame([...png.subarray(1, 4)], [...Buffer.from('PNG')])
  t.equal(png.readUInt32BE(16), 1520, 'twice the width of the drawing')
  t.ok(png.length > 30_000, 'text takes room: a picture without its font would be smaller')
})

t.test('the points of the plot are the figures of the table, from the left', async t => {
  const few = { ...run(0.2, 'on', 0.3, 1.5), order: { ...summary(1.5), count: 1, ci95: null } }
  const vague = { ...run(0.4, 'on', 0.3, 1.5), order: { ...summary(1.5), ci95: 2 } }
  const result = { ...example, runs: [vague, few, run(0.4, 'off', 0.6, 1.6)], url: 'http://shop.example' }
  const plot = buildBenchmarkPlot(result)
  t.match(plot.subtitle, /^5 clients, 3,000 iterations, .* · http:\/\/shop\.example$/)
  t.strictSame(plot.series[1], {
    name: 'order',
    color: 'orange',
    dashed: false,
    points: [
      { x: 0.2, y: 1.5 },
      { x: 0.4, y: 1.5, low: 0, high: 3.5 },
    ],
  })
  t.match(plot.series[4], { name: 'order, no cache', color: 'orange', dashed: true, points: [{ x: 0.4, y: 1.6 }] })
})

t.test('the plot is drawn to scale, in the colours of its legend', async t => {
  const spec: LinePlot = {
    title: 'Tux',
    subtitle: 'Tux & <Whale>',
    xLabel: 'x',
    yLabel: 'y',
    xTicks: [0, 0.5, 1],
    series: [
      {
        name: 'on',
        color: 'blue',
        points: [
          { x: 0.5, y: 5, low: 4, high: 6 },
          { x: 1, y: 9.5 },
        ],
      },
      { name: 'off', color: 'orange', dashed: true, points: [{ x: 1, y: 5 }] },
    ],
  }

  const svg = renderLinePlotSvg(spec)
  t.match(svg, 'd="M398,259L712,137.5"', 'both axes begin at 0, and the upper one ends at a round number')
  t.match(svg, /<g [^>]*stroke="#1f62c8" aria-label="rule"><line y2="232" y1="286" x2="398" x1="398"/, 'the interval')
  t.match(svg, /<g stroke-dasharray="6 5"[^>]* stroke="#b45309" [^>]*aria-label="line"><path d="M712,259/, 'dashed')
  t.match(svg, /<path d="M20 79h28" stroke="#1f62c8" stroke-width="2.25">/)
  t.match(svg, /<path d="M250 79h28" stroke="#b45309" stroke-width="2.25" stroke-dasharray="6 5">/)
  t.match(svg, /^<svg (?=[^>]*role="img")[^>]*aria-label="Tux"/, 'what a screen reader says')
  t.match(svg, '>Tux &amp; &lt;Whale&gt;</text>')
  t.match(svg, /<rect width="760" height="450" rx="8" fill="#ffffff">/, 'its own paper, whatever it lies on')

  for (const dark of ['[fill="#ffffff"]{fill:#0d1117}', '[stroke="#1f62c8"]{stroke:#6cabff}']) t.match(svg, dark)
  t.equal(svg.match(/<style/g)?.length, 1)

  const ticksOf = (text: string, axis: string) => {
    const labels = new RegExp(`aria-label="${axis}-axis tick label">(.*?)</g>`).exec(text)?.[1] ?? ''
    return [...labels.matchAll(/>([^<]+)</g)].map(([, label]) => label)
  }

  t.strictSame(ticksOf(svg, 'x'), ['0', '0.5', '1'])
  t.strictSame(ticksOf(svg, 'y'), ['0', '2', '4', '6', '8', '10'])
  const cutShort = renderLinePlotSvg({ ...spec, series: [{ name: 'on', color: 'blue', points: [{ x: 0.5, y: 5 }] }] })
  t.match(cutShort, / cx="398" \/>/, 'the axis is as long where the last runs had no answer')

  const dots = (count: number) => {
    const curve = Array.from({ length: count }, (_, x) => ({ x, y: x }))
    return renderLinePlotSvg({ ...spec, series: [{ name: 'on', color: 'blue', points: curve }] }).match(/<circle/g)
      ?.length
  }

  t.strictSame([dots(30), dots(31)], [31, 1], 'a curve has none but that of its legend')
})

const measured = (p50: number, perSecond = 5000, cpuMs = 0.1) => ({
  ...summary(p50),
  perSecond,
  cpuMs,
  clientCpuMs: 0.03,
})

const load = { bazaar: measured(1.2, 8000), bare: measured(0.4, 10_000, 0.05), chain: measured(1, 9000, 0.08) }

const limits: LimitsResult = {
  loads: { lookups50: { ...load, chain: null }, orders64: load, order5: load, order1: load },
  lookupAndOrder5: { bazaar: { count: 500, mean: 1.5, ci95: 0.02 }, chain: { count: 600, mean: 1.2, ci95: 0.02 } },
  parts: { publicHttp: 0.4, frontend: 0.3, hop: 0.1, judge: 0.05, disk: 0.2, replicate: 0.15 },
  append: summary(0.2),
  orders: { acknowledged: 9000, counted: 9000 },
  machine,
  disturbance: 0.02,
  seconds: 5,
}

t.test('the limits are told beside each other, and to programs as ratios to the bare server', async t => {
  const report = buildLimitsReport(limits, null)
  t.matchSnapshot(report.text)
  const json = JSON.parse(JSON.stringify(report.json))
  const ratios = Object.entries(json.ratios as Record<string, { value: number; chain?: number }>)
  t.strictSame(
    ratios.map(([name, { value, chain }]) => [name, value, chain]),
    [
      ['lookupThroughput', 0.8, undefined],
      ['orderThroughput', 0.8, 0.9],
      ['order1', 2, 1.6667],
      ['order5', 3, 2.5],
      ['lookupAndOrder5', 3.75, 3],
      ['lookupCpu', 2, undefined],
      ['orderCpu', 2, 1.6],
    ],
  )
  t.match(json, {
    lookupAndOrder5: { mean: 1.5 },
    loads: { leanLookups50: json.loads.lookups50, leanOrders64: json.loads.orders64 },
    chain: { loads: { order1: { chain: { p50: 1 }, bare: { p50: 0.4 } } }, lookupAndOrder5: { mean: 1.2 } },
    judged: true,
    passed: true,
  })
})

t.test('an order that is not in the log exactly once fails the limits, however slow the machine', async t => {
  for (const disturbance of [0.02, 0.4]) {
    t.match(buildLimitsReport({ ...limits, disturbance }, null).text, /all well$/)
    for (const counted of [8999, 9001]) {
      const wrong = { ...limits, disturbance, orders: { acknowledged: 9000, counted } }
      t.match(buildLimitsReport(wrong, null), {
        failures: [`${counted} orders are in the log, 9000 were acknowledged`],
        json: { judged: disturbance < 0.1, passed: false },
      })
    }
  }

  t.match(
    buildLimitsReport({ ...limits, disturbance: 0.4 }, null).text,
    /Disturbed: other programs took 40 % of the processor time/,
  )
})

const growth: GrowthResult = {
  stored: 1_000_000,
  order: { none: measured(1), many: measured(1.05) },
  query: { none: measured(0.4), many: measured(0.6) },
  restartMs: 2000,
  catchUp: {
    orders: 1_001_234,
    elapsedMs: 8000,
    perSecond: 125_154,
    ordersPerSecond: { meanwhile: 900, without: 2000 },
  },
  memory: { replica: 120, store: 1300 },
  disturbance: 0.03,
}

t.test('growth is judged by its goals', async t => {
  const figures = Object.entries(evaluateGrowthTargets(growth))
  t.strictSame(
    figures.filter(([, { met }]) => !met).map(([name]) => name),
    ['growthQuery', 'growthStore', 'growthMeanwhile'],
  )
  t.strictSame(
    figures.filter(([, { verdict }]) => verdict === 'MISSED').map(([name]) => name),
    ['growthStore'],
  )
  t.match(buildLimitsReport(limits, growth).text, /\n\nMISSED, .*: the shop’s memory, MiB\nFAILED$/)
  t.match(
    buildLimitsReport({ ...limits, disturbance: 0.4 }, growth).text,
    /FAILED$/,
    'whatever disturbed the machine before',
  )

  const disturbed = { ...growth, disturbance: 0.4 }
  const unjudged = buildLimitsReport(limits, disturbed)
  t.match(unjudged.text, /\nThe goals of growth are not judged/)
  t.match(unjudged.text, /Disturbed: other programs took 40 %/)
  t.match(unjudged.json, { judged: false, passed: true })
  t.match(buildLimitsReport(limits, growth).json, {
    ratios: { growthStore: { value: 1300, goal: 600, better: 'below', met: false } },
  })

  const few = evaluateGrowthTargets({ ...growth, stored: 50_000 })
  const caughtUp = ['growthCatchUp', 'growthMeanwhile']
  t.notOk(
    caughtUp.some(name => name in few),
    'nothing can be measured while a few orders are fetched',
  )

  const tenMillion = evaluateGrowthTargets({
    stored: 10_000_000,
    restartMs: 2000,
    memory: growth.memory,
    disturbance: 0,
  })
  t.strictSame(
    Object.entries(tenMillion).map(([name, { goal }]) => [name, goal]),
    [['growthRestart', 15]],
    'with ten million it has to restart in 15 s; their memory has no goal',
  )

  const dear = { ...growth.order, many: measured(1.05, 5000, 0.15) }
  t.match(evaluateGrowthTargets({ ...growth, order: dear }).growthOrderCpu, { value: 0.15 / 0.1 })
  t.match(buildLimitsReport(limits, growth).text, /fetched 1,001,234 orders in 8\.0 s, its start included/)

  const none = evaluateGrowthTargets({
    ...growth,
    restartMs: Number.NaN,
    catchUp: { ...growth.catchUp, perSecond: Number.NaN },
  })

  for (const figure of [none.growthRestart, none.growthCatchUp]) {
    t.match(figure, { met: false, verdict: 'MISSED' }, 'a figure that is no number meets no goal')
  }
})

const beside = (connections: number, products: number, rates: number[]) => {
  const [bazaar, usual, usualOnTwo, onPostgres] = rates.map(perSecond => measured(1, perSecond))
  return { connections, products, bazaar, usual, usualOnTwo, onPostgres } as ComparisonResult['loads'][number]
}

const probabilities = [0, 0.2, 0.4, 0.6, 0.8]

const evaluation: EvaluationResult = {
  benchmark: {
    ...example,
    runs: [...probabilities.map(p => run(p, 'on', 0.42, 1.5)), ...probabilities.map(p => run(p, 'off', 0.75, 1.5))],
  },
  comparison: {
    loads: [
      beside(64, 12, [15_600, 5400, 2800, 11_600]),
      beside(64, 1, [16_200, 2400, 1100, 11_400]),
      beside(5, 12, [5100, 5200, 2500, 4300]),
      beside(1, 12, [1700, 3600, 1300, 1200]),
    ],
    orders: { acknowledged: 700, counted: 700 },
    machine,
    disturbance: 0,
    seconds: 5,
  },
  limits,
  growth,
  large: { stored: 10_000_000, restartMs: 12_000, memory: { replica: 220, store: 740 }, disturbance: 0.03 },
  failover: {
    record: { ...new ChaosHistory(), requests: 12_345 },
    stallsMs: [],
    slowestLookupsMs: [],
    failoversMs: [60, 45, 80],
    readBack: { orders: 0, mismatches: 0, unread: 0, examples: [] },
    audit: { lost: 0, wrong: 0, duplicated: 0, stock: new Map(), examples: [] },
    stock: { expected: 0, actual: 0, wrong: 0 },
    sha256: ['a', 'a', 'a'],
    orders: { ok: true },
    lookups: { ok: true },
    elapsedMs: 1000,
    options: parseChaosOptions({ failover: '3', seed: '1' }),
  },
  replacement: {
    products: ['Tux', 'Whale'],
    entriesMax: 1,
    steps: [{ name: 'Tux', event: 'miss', expected: 'miss', held: ['Tux'], evicted: 'Whale' }],
  },
  command: './bin/bazaar bench --evaluation docs/evaluation.md',
  date: '2026-11-23',
}

t.test('the evaluation tells what a reader wants to know first, in few words', async t => {
  const text = renderEvaluationMarkdown(evaluation)
  t.matchSnapshot(text)

  // A real machine has a longer name, and may be disturbed.
  const words = text.match(/\S+/g)?.length ?? 0
  t.ok(words <= 830, `${words} words`)
  t.match(
    renderEvaluationMarkdown({ ...evaluation, comparison: null }),
    'Not measured, because PostgreSQL is not installed.',
  )
})

t.test('what went wrong is told in the evaluation as it was', async t => {
  const { failover, replacement } = evaluation
  const text = renderEvaluationMarkdown({
    ...evaluation,
    benchmark: {
      ...example,
      runs: [...example.runs.slice(0, 3), { ...run(0.8, 'off', 0.7, 1.5), errors: 100 }],
      verified: { ...example.verified, unread: 3 },
      disturbance: 0.4,
    },
    failover: {
      ...failover,
      audit: { ...failover.audit, lost: 1, wrong: 10, duplicated: 100 },
      readBack: { ...failover.readBack, mismatches: 1000, unread: 10_000 },
      failoversMs: [60, null, 80],
      sha256: ['a', 'b', 'a'],
      orders: { ok: false, explanation: 'order 1 changed' },
    },
    replacement: { ...replacement, steps: [{ ...replacement.steps[0], event: 'hit' } as CacheReplacementStep] },
  })
  t.match(text, /Of 21,656 orders read back, 0 differed; \*\*3 more could not be read\*\*/)
  t.match(text, /^at p 0\.8 cache off, 100 of 1,000 iterations were sold out or failed: the average is not compared$/m)
  t.match(text, /^\| 0\.8 \| 1\.62±0\.010 \| – \| 111\.17 \|$/m, 'nor is there a figure of it')
  t.match(text, /Disturbed: other programs took 40 %/)
  t.match(text, /did \*\*not\*\* behave like an LRU/)
  t.match(text, /killed 3 times .* 80\.0 ms \(longest\)\. After 1 kill \*\*no order\*\* was answered any more\./)
  t.match(text, /11111 were lost.* \*\*not\*\* linearizable.* \*\*different\*\*/)
})

t.test('the evaluation’s pictures have axes with units and a point for each figure', async t => {
  const failover = buildFailoverPlot(evaluation.failover)
  t.strictSame(
    failover.series[0]?.points.map(({ x, y }) => [x, Math.round(y)]),
    [
      [45, 33],
      [60, 67],
      [80, 100],
    ],
  )

  const unanswered = buildFailoverPlot({ ...evaluation.failover, failoversMs: [60, null] })
  t.match(unanswered, { subtitle: /^2 kills/, series: [{ points: [{ x: 60, y: 50 }] }] }, 'one is not over')
  const svg = renderLinePlotSvg(failover)
  t.match(svg, /to a later order \(ms\)/)
  t.notMatch(svg, /NaN|undefined/)
})

const names = ['Tux', 'Whale', 'Elephant']

/** A shop whose cache is an LRU of `entriesMax`, which an order uses, too. */
function cachingShopper(entriesMax: number): Shopper {
  const shopper = new FakeShop().shopper()
  const use = createLruModel(entriesMax)
  return {
    ...shopper,
    async lookUp(name) {
      const { wasHeld: hit } = use(name)
      return { ...(await shopper.lookUp(name)), hit }
    },
    async order(request, key) {
      use(request.name)
      return shopper.order(request, key)
    },
  }
}

async function watch(shopper: Shopper, entriesMax = 2, p = 0.2): Promise<CacheReplacementStep[]> {
  const venue = { ...(await new FakeShop().createTarget()), shopper: { ...shopper, cacheSize: async () => entriesMax } }
  return (await traceCacheReplacement(venue, 30, p, 1)).steps
}

t.test('the model forgets what was not used for longest', async t => {
  const use = createLruModel(2)
  const steps = ['a', 'b', 'a', 'c'].map(use)
  t.strictSame(
    steps.map(({ evicted }) => evicted),
    [null, null, null, 'b'],
  )
  t.strictSame(
    steps.map(({ wasHeld }) => wasHeld),
    [false, false, true, false],
  )
  t.strictSame(steps.at(-1)?.held, ['c', 'a'])
})

t.test('an LRU of the right size agrees every time, and the picture shows what it holds', async t => {
  const steps = await watch(cachingShopper(2))
  t.ok(replacementPassed(steps))
  t.equal(steps.filter(({ event }) => event !== 'order').length, 30)
  t.matchSnapshot(replacementText(names, 2, steps))
})

t.test('what is sold out is looked up, and not ordered', async t => {
  const shop = new FakeShop()
  for (const product of shop.stock.values()) product.quantity = product.name === 'Tux' ? 0 : 1
  const steps = await watch(shop.shopper(), 2, 1)
  t.equal(steps.filter(({ event }) => event !== 'order').length, 30)
  t.same(shop.orders.map(({ name }) => name).sort(), ['Elephant', 'Whale'])
})

t.test('the picture fits a terminal, however long the names are', async t => {
  const long = ['Tux', 'Whale of the northern seas, in felt, with two young ones']
  const hits = Array.from({ length: 100 }, () => ({
    name: 'Tux',
    event: 'hit',
    expected: 'hit',
    held: long,
    evicted: null,
  }))

  const lines = replacementText(long, 2, hits as CacheReplacementStep[]).split('\n')
  t.equal(Math.max(...lines.map(line => line.length)), 80)
  t.ok(lines.includes(`Whale of the northern s…  ${'─'.repeat(54)}`), lines.join('\n'))
  t.ok(lines.includes(`${'Tux'.padEnd(24)}  ${'●'.repeat(46)}`), 'the rest goes below')
})

t.test('the picture lines up, however wide the letters of the names are', async t => {
  // Precomposed, with a combining mark, wide, and a family of one emoji.
  const wide = ['Caf\u00e9', 'Cafe\u0301', '\u30da\u30f3\u30ae\u30f3', '\u{1f469}\u200d\u{1f467}', '\u9be8'.repeat(20)]
  const step = { name: wide[0], event: 'hit', expected: 'hit', held: wide, evicted: null }
  const rows = replacementText(wide, 5, [step] as CacheReplacementStep[])
    .split('\n\n')[1]
    ?.split('\n')
  const columns = [4, 4, 8, 2, 23]
  const labels = [...wide.slice(0, 4), `${'\u9be8'.repeat(11)}…`]
  t.strictSame(
    rows,
    labels.map((label, at) => `${label}${' '.repeat(25 - (columns[at] as number))}${at === 0 ? '●' : '─'}`),
  )
})

t.test('a cache that is off holds nothing, and what was seen is told', async t => {
  const steps = await watch(cachingShopper(0), 0)
  t.matchSnapshot(replacementText(names, 0, steps))
  const wrong = replacementText(names, 0, await watch(cachingShopper(2), 0))
  t.match(wrong, /\n[1-9]\d* of 30 look-ups were hits; .*\n\n.*\nFAILED$/)
})

t.test('answers that do not say whether the cache had them are no misses', async t => {
  const shopper = cachingShopper(2)
  const untold = { ...shopper, lookUp: async (name: string) => ({ ...(await shopper.lookUp(name)), hit: null }) }
  await t.rejects(watch(untold), { name: 'ConnectionError', message: /Cache-Status is missing/ })
})

t.test('a cache of another size or kind is found out', async t => {
  t.notOk(replacementPassed(await watch(cachingShopper(1))))
  const steps = await watch(new FakeShop().shopper())
  t.match(replacementText(names, 2, steps), /\nFAILED$/)
  t.match(buildCacheReplacementReport({ products: names, entriesMax: 2, steps }).json, { entriesMax: 2, passed: false })
})

const leaderStatus = { appliedIndex: 6, commitIndex: 6, lastIndex: 7, orders: 5 }

/** A leader and a follower that answer on unix sockets, and a cluster that only notes what is asked of it. */
async function fakeCluster(t: Test) {
  // Sockets need a short path.
  const data = mkdtempSync(join(tmpdir(), 'bazaar-'))
  t.teardown(() => rmSync(data, { recursive: true }))
  mkdirSync(`${data}/order-2`)
  const state = { asked: [] as string[], told: [] as number[], applied: () => 6 }
  const answers = {
    'order-1': () => leaderStatus,
    'order-2': () => {
      const appliedIndex = state.applied()
      state.told.push(appliedIndex)
      return { ...leaderStatus, appliedIndex }
    },
  }

  for (const [name, status] of Object.entries(answers)) {
    const server = createServer((_, response) => {
      response.setHeader('content-type', 'application/json').end(JSON.stringify(status()))
    })
    await new Promise<void>(resolve => server.listen(socketPath(data, name), resolve))
    t.teardown(() => server.close())
  }

  const note = (action: string) => async (name: string, how?: object) => {
    state.asked.push([action, name, ...(how === undefined ? [] : [JSON.stringify(how)])].join(' '))
    if (action !== 'start') return name

    t.notOk(existsSync(`${data}/order-2`), 'it starts without its folder')
    mkdirSync(`${data}/order-2`)
    state.told.push(0)
    return name
  }

  const cluster = {
    data,
    leader: async () => 'order-1',
    kill: note('kill'),
    start: note('start'),
  } as unknown as Cluster

  return { cluster, state }
}

t.test('catching up is over when the log is as long as the leader’s, and clients order meanwhile', async t => {
  const { cluster, state } = await fakeCluster(t)
  const slices: number[] = []
  let perSecond = 900
  const load = {
    runFor: async (durationMs: number) => void slices.push(durationMs),
    getStats: () => ({ perSecond }),
    reset() {
      perSecond = 2000
    },
  } as unknown as LoadGenerator

  const applied = [5, 6, 7]
  state.applied = () => applied.shift() as number
  const { orders, elapsedMs, ordersPerSecond, ...rest } = await measureCatchUp(cluster, 'order-2', load)
  t.strictSame([orders, rest.perSecond], [5, 5000 / elapsedMs])
  t.strictSame(ordersPerSecond, { meanwhile: 900, without: 2000 })
  t.strictSame(state.told, [0, 5, 6, 7], 'what is committed is not all that the leader has')
  t.strictSame(slices, [50, 50, 50, elapsedMs], 'afterwards the clients order for as long')
  t.strictSame(state.asked, ['kill order-2 {"keepDown":true}', 'start order-2'])
})

t.test('a restart is over when what was applied before is applied again', async t => {
  const { cluster, state } = await fakeCluster(t)
  const applied = [6, 0, 5, 6]
  state.applied = () => applied.shift() as number
  t.ok((await measureRestart(cluster, 'order-2')) > 0)
  t.strictSame(state.told, [6, 0, 5, 6])
  t.strictSame(state.asked, ['kill order-2'], 'it is not held down')
})
