import { fdatasyncSync, openSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { formatMean, formatMs, formatPercent, formatTextTable, roundDeep } from '@bazaar/cli/terminal'
import { OrderClient } from '@bazaar/client'
import type { Command } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { buildProductPath, createCheckoutClient, orderOneUnit } from '../../workload/checkout-client.ts'
import { type CleanupStack, withCleanup } from '../../workload/cleanup.ts'
import { createSeededRandom } from '../../workload/seeded-random.ts'
import type { BenchOptions } from '../bench-options.ts'
import { evaluateGrowthTargets, formatGrowthSections, type GrowthResult, getGrowthFailures } from '../growth/growth.ts'
import {
  createServerUnderTest,
  fetchResponseBody,
  InterleavedRunner,
  LoadGenerator,
  type ServerUnderTest,
  type ShopUnderTest,
  startShopUnderTest,
} from '../load-generator.ts'
import { createLabReport, formatLatencyTable, type LabReport } from '../report.ts'
import {
  formatCpuContentionWarning,
  formatSystemInfo,
  getSystemInfo,
  hasCpuContention,
  monitorCpuContention,
} from '../system-info.ts'
import { createRingWriter } from './helpers.ts'
import { startBaselineServer } from './start-server.ts'

export type LimitsResult = Awaited<ReturnType<typeof runLimitsBenchmark>>
type Load = LimitsResult['loads']['lookups50' | 'order1']

/** How many products the look-ups ask for: so few that the cache holds them all. */
const cachedProducts = 5

/** The number of concurrent clients in the benchmark that mixes look-ups and orders. */
const shoppers = 5

/** The chance that a client orders a product after looking it up. */
const probability = 0.8

/**
 * Benchmarks Bazaar against two baselines. `bare` is an HTTP server that stores nothing. `chain` passes each order from an
 * HTTP server to a leader and on to a follower, which write it to disk without any shop logic.
 */
export function runLimitsBenchmark({ seconds, seed }: BenchOptions) {
  return withCleanup(async cleanUp => {
    const bazaar = await startShopUnderTest({}, cleanUp)
    const bare = await startBaselineServer('baseline/bare-server', [], cleanUp)
    const chain = await startChain(bazaar.cluster.data, cleanUp)
    const turns = new InterleavedRunner()
    const paths = bazaar.products.slice(0, cachedProducts).map(buildProductPath)
    let sent = 0

    const lookups = (server: ServerUnderTest) =>
      turns.add(
        server.createLoad(50, connection =>
          fetchResponseBody(connection, { method: 'GET', path: paths[sent++ % paths.length] as string }),
        ),
      )

    const orders = (connections: number) => {
      const on = (server: ServerUnderTest) => turns.add(server.createOrderLoad(connections, bazaar.products))
      return { bazaar: on(bazaar), bare: on(bare), chain: on(chain) }
    }

    const lookups50 = { bazaar: lookups(bazaar), bare: lookups(bare), chain: null }
    const loads = { lookups50, orders64: orders(64), order5: orders(5), order1: orders(1) }
    const lookupAndOrder5 = {
      bazaar: turns.add(mixOn(bazaar, bazaar.products, seed)),
      chain: turns.add(mixOn(chain, ['Tux'], seed)),
    }
    const { append, divide } = await probeLeader(bazaar, turns, cleanUp)
    const disturbance = monitorCpuContention()
    await turns.measure(seconds)

    return {
      loads,
      lookupAndOrder5,
      parts: divide(median(loads.order1.bazaar), median(loads.order1.bare)),
      append,
      /** `acknowledged`: how many orders the shop confirmed. `counted`: how many its leader has stored. */
      orders: { acknowledged: bazaar.ordered(), counted: await bazaar.countOrders() },
      machine: getSystemInfo(),
      disturbance: disturbance(),
      seconds,
    }
  })
}

const median = ({ p50 }: { p50: number | null }): number => p50 ?? Number.NaN

async function startChain(folder: string, cleanUp: CleanupStack): Promise<ServerUnderTest> {
  const replica = (name: string, ...next: string[]) =>
    startBaselineServer(
      'baseline/bare-replica',
      [socketPath(folder, name), join(folder, `${name}.ring`), ...next],
      cleanUp,
    )
  const follower = await replica('bare-1')
  const leader = await replica('bare-2', follower.url)
  const first = await startBaselineServer('baseline/bare-server', [leader.url], cleanUp)

  return createServerUnderTest(first.url, [...first.pids, ...leader.pids, ...follower.pids])
}

function mixOn({ url, nextKey }: ServerUnderTest, products: readonly string[], seed: number): LoadGenerator {
  const random = createSeededRandom(seed)
  const clients = Array.from({ length: shoppers }, () => createCheckoutClient(url))
  const workers = clients.map(shopper => async () => {
    const name = random.pick(products)
    await shopper.lookUp(name)
    if (random.next() < probability) await orderOneUnit(shopper, name, nextKey())
  })

  return new LoadGenerator(workers)
}

/** The leader's time per order is measured as (time for a batch of 101 - time for a batch of 1) / 100. */
const repeatedTogether = 101

/** The payload of the disk benchmark, about as long as one order in the log. */
const line = Buffer.alloc(200, 'x')

/** Adds benchmarks that call the leader directly or only write to its disk, to find out where an order's time goes. */
async function probeLeader(
  { cluster, products, nextKey, ordered }: ShopUnderTest,
  turns: InterleavedRunner,
  cleanUp: CleanupStack,
) {
  const leader = new OrderClient(socketPath(cluster.data, await cluster.leader()))
  cleanUp.add(() => leader.close())
  const probe = (work: () => unknown) => turns.add(new LoadGenerator([work]))
  let last: Command
  const direct = probe(() => {
    last = { type: 'buy', name: products[ordered() % products.length] as string, quantity: 1, key: nextKey() }
    return leader.execute([last])
  })

  // Repeats the last order. The leader recognises the idempotency key, so this measures a call without a disk write.
  const known = probe(() => leader.execute([last]))
  const knownMany = probe(() => leader.execute(Array(repeatedTogether).fill(last)))
  const writeRing = createRingWriter(join(cluster.data, 'probe.ring'))
  const ring = probe(() => writeRing(line))
  const log = openSync(join(cluster.data, 'probe.log'), 'w')
  const append = probe(() => {
    writeSync(log, line)
    fdatasyncSync(log)
  })

  /** Splits an order's latency into HTTP, front-end, call to the leader (`hop`), validation (`judge`), disk and replication. */
  const divide = (order: number, publicHttp: number) => {
    const judge = (median(knownMany) - median(known)) / (repeatedTogether - 1)
    const [hop, disk, frontend] = [median(known) - judge, median(ring), order - publicHttp - median(direct)]
    return { publicHttp, frontend, hop, judge, disk, replicate: median(direct) - hop - judge - disk }
  }

  return { append, divide }
}

export const baselinesNote =
  'The bare Fastify has Bazaar’s requests and answers, but stores nothing. The bare chain passes each order to two more ' +
  'processes, which both sync it: Bazaar’s steps without log, stock, key or election.'

/** The report of `bazaar bench --limits`. It gives ratios to a minimal server, so that different machines can be compared. */
export function buildLimitsReport(limits: LimitsResult, growth: GrowthResult | null): LabReport {
  const { seconds, machine, loads, lookupAndOrder5, disturbance } = limits
  const { acknowledged, counted } = limits.orders
  const { lookups50, ...ofOrders } = loads
  return createLabReport({
    sections: [
      `Bazaar bench --limits · ${seconds} s of each kind, in turns · ${formatSystemInfo(machine)}`,
      `${loadsTable(limits)}\n${baselinesNote.replaceAll('. ', '.\n')}`,
      `Average of look-up plus order at p = 0.8 with five clients (ms): Bazaar ${formatMean(lookupAndOrder5.bazaar)}, ` +
        `bare chain ${formatMean(lookupAndOrder5.chain)}`,
      `Where the time of one client’s order goes (medians)\n\n${partsTable(limits)}`,
      ...formatCpuContentionWarning(disturbance),
      ...(growth === null ? [] : formatGrowthSections(growth)),
    ],
    failures: [
      ...(acknowledged === counted ? [] : [`${counted} orders are in the log, ${acknowledged} were acknowledged`]),
      ...(growth === null ? [] : getGrowthFailures(growth)),
    ],
    json: roundDeep({
      ratios: { ...ratiosToBare(limits), ...(growth && evaluateGrowthTargets(growth)) },
      ...limits,
      // Earlier releases called `lookups50` and `orders64` by these `lean…` names. Scripts may still read them.
      loads: { ...loads, leanLookups50: lookups50, leanOrders64: loads.orders64 },
      lookupAndOrder5: lookupAndOrder5.bazaar,
      chain: { loads: ofOrders, lookupAndOrder5: lookupAndOrder5.chain },
      growth,
      judged: !hasCpuContention(disturbance) && !hasCpuContention(growth?.disturbance ?? null),
    }),
  })
}

function loadsTable({ loads, append }: LimitsResult): string {
  const rowsOf = (name: string, { bazaar, chain, bare }: Load) => {
    return [
      [name, 'Bazaar', bazaar],
      ...(chain === null ? [] : [['', 'bare chain', chain]]),
      ['', 'bare Fastify', bare],
    ]
  }

  const rows = [
    ...rowsOf('cached look-up, 50 connections', loads.lookups50),
    ...rowsOf('order, 64 connections', loads.orders64),
    ...rowsOf('order, 5 connections', loads.order5),
    ...rowsOf('order, 1 connection', loads.order1),
    ['append + fdatasync, 200 bytes', 'the disk', append],
  ]

  return formatLatencyTable(['<request', '<server'], rows)
}

function partsTable({ parts, loads }: LimitsResult): string {
  const order = median(loads.order1.bazaar)
  const rows = [
    ['public HTTP', 'a bare Fastify POST', parts.publicHttp],
    ['front-end', 'the order − public HTTP − an order given to the leader itself', parts.frontend],
    ['hop', 'a call to the leader and its answer, when nothing is to be stored', parts.hop],
    ['judge, answer', 'one of a hundred orders with known keys in such a call', parts.judge],
    ['disk', 'one line written and synced in a file that has its length', parts.disk],
    ['replicate, apply', 'an order given to the leader itself − hop, judge and disk', parts.replicate],
    ['order', 'through the front-end', order],
  ] as const

  const cells = rows.map(([part, how, time]) => [part, how, formatMs(time), formatPercent(time / order)])
  return formatTextTable(['<part', '<measured as', 'ms', 'share'], cells)
}

function ratiosToBare({ loads, lookupAndOrder5, append }: LimitsResult): object {
  const ratio = (load: Load, figure: 'perSecond' | 'p50' | 'mean' | 'cpuMs', bare = load.bare[figure]) => {
    const [value, chain] = [load.bazaar, load.chain].map(server =>
      server && bare ? Number(server[figure]) / bare : undefined,
    )
    return { value, goal: null, better: figure === 'perSecond' ? 'above' : 'below', met: null, chain }
  }

  return {
    lookupThroughput: ratio(loads.lookups50, 'perSecond'),
    orderThroughput: ratio(loads.orders64, 'perSecond'),
    // The baseline server stores nothing, so the time of one disk write is added to its latency for a fair comparison.
    order1: ratio(loads.order1, 'p50', median(loads.order1.bare) + median(append)),
    order5: ratio(loads.order5, 'p50'),
    lookupAndOrder5: ratio({ ...loads.order5, ...lookupAndOrder5 }, 'mean', median(loads.order5.bare)),
    lookupCpu: ratio(loads.lookups50, 'cpuMs'),
    orderCpu: ratio(loads.orders64, 'cpuMs'),
  }
}
