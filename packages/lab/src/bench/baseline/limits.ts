import { fdatasyncSync, openSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { formatMean, formatMs, formatPercent, roundDeep, textTable } from '@bazaar/cli/terminal'
import { OrderClient } from '@bazaar/client'
import { type Command, socketPath } from '@bazaar/contract'
import { type CleanUp, withCleanUp } from '../../workload/clean-up.ts'
import { seededRandom } from '../../workload/seeded-random.ts'
import { httpCheckout, orderOne, productPath } from '../../workload/shopper.ts'
import type { BenchOptions } from '../bench-options.ts'
import { type GrowthResult, growthFailures, growthFigures, growthParts } from '../growth/growth.ts'
import { describeMachine, disturbanceNote, isDisturbed, machineLine, watchDisturbance } from '../machine.ts'
import {
  bodyOf,
  type MeasuredServer,
  type MeasuredShop,
  Meter,
  measuredServer,
  Rounds,
  startMeasuredShop,
} from '../meter.ts'
import { type Report, reportOf, timesTable } from '../report.ts'
import { openRing } from './bare-parts.ts'
import { startServer } from './bare-process.ts'

export type Limits = Awaited<ReturnType<typeof runLimits>>
type Load = Limits['loads']['lookups50' | 'order1']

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
export function runLimits({ seconds, seed }: BenchOptions) {
  return withCleanUp(async cleanUp => {
    const bazaar = await startMeasuredShop({}, cleanUp)
    const bare = await startServer('baseline/bare-server', [], cleanUp)
    const chain = await startChain(bazaar.cluster.data, cleanUp)
    const turns = new Rounds()
    const paths = bazaar.products.slice(0, cachedProducts).map(productPath)
    let sent = 0

    const lookups = (server: MeasuredServer) =>
      turns.add(
        server.load(50, connection =>
          bodyOf(connection, { method: 'GET', path: paths[sent++ % paths.length] as string }),
        ),
      )

    const orders = (connections: number) => {
      const on = (server: MeasuredServer) => turns.add(server.orders(connections, bazaar.products))
      return { bazaar: on(bazaar), bare: on(bare), chain: on(chain) }
    }

    const lookups50 = { bazaar: lookups(bazaar), bare: lookups(bare), chain: null }
    const loads = { lookups50, orders64: orders(64), order5: orders(5), order1: orders(1) }
    const lookupAndOrder5 = {
      bazaar: turns.add(mixOn(bazaar, bazaar.products, seed)),
      chain: turns.add(mixOn(chain, ['Tux'], seed)),
    }
    const { append, divide } = await probeLeader(bazaar, turns, cleanUp)
    const disturbance = watchDisturbance()
    await turns.measure(seconds)

    return {
      loads,
      lookupAndOrder5,
      parts: divide(median(loads.order1.bazaar), median(loads.order1.bare)),
      append,
      /** `acknowledged`: how many orders the shop confirmed. `counted`: how many its leader has stored. */
      orders: { acknowledged: bazaar.ordered(), counted: await bazaar.countOrders() },
      machine: describeMachine(),
      disturbance: disturbance(),
      seconds,
    }
  })
}

const median = ({ p50 }: { p50: number | null }): number => p50 ?? Number.NaN

async function startChain(folder: string, cleanUp: CleanUp): Promise<MeasuredServer> {
  const replica = (name: string, ...next: string[]) =>
    startServer('baseline/bare-replica', [socketPath(folder, name), join(folder, `${name}.ring`), ...next], cleanUp)
  const follower = await replica('bare-1')
  const leader = await replica('bare-2', follower.url)
  const first = await startServer('baseline/bare-server', [leader.url], cleanUp)

  return measuredServer(first.url, [...first.pids, ...leader.pids, ...follower.pids])
}

function mixOn({ url, nextKey }: MeasuredServer, products: readonly string[], seed: number): Meter {
  const random = seededRandom(seed)
  const clients = Array.from({ length: shoppers }, () => httpCheckout(url))
  const workers = clients.map(shopper => async () => {
    const name = random.pick(products)
    await shopper.lookUp(name)
    if (random.next() < probability) await orderOne(shopper, name, nextKey())
  })

  return new Meter(workers)
}

/** The leader's time per order is measured as (time for a batch of 101 - time for a batch of 1) / 100. */
const repeatedTogether = 101

/** The payload of the disk benchmark, about as long as one order in the log. */
const line = Buffer.alloc(200, 'x')

/** Adds benchmarks that call the leader directly or only write to its disk, to find out where an order's time goes. */
async function probeLeader({ cluster, products, nextKey, ordered }: MeasuredShop, turns: Rounds, cleanUp: CleanUp) {
  const leader = new OrderClient(socketPath(cluster.data, await cluster.leader()))
  cleanUp.add(() => leader.close())
  const probe = (work: () => unknown) => turns.add(new Meter([work]))
  let last: Command
  const direct = probe(() => {
    last = { type: 'buy', name: products[ordered() % products.length] as string, quantity: 1, key: nextKey() }
    return leader.execute([last])
  })

  // Repeats the last order. The leader recognises the idempotency key, so this measures a call without a disk write.
  const known = probe(() => leader.execute([last]))
  const knownMany = probe(() => leader.execute(Array(repeatedTogether).fill(last)))
  const writeRing = openRing(join(cluster.data, 'probe.ring'))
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
export function limitsReport(limits: Limits, growth: GrowthResult | null): Report {
  const { seconds, machine, loads, lookupAndOrder5, disturbance } = limits
  const { acknowledged, counted } = limits.orders
  const { lookups50, ...ofOrders } = loads
  return reportOf({
    parts: [
      `Bazaar bench --limits · ${seconds} s of each kind, in turns · ${machineLine(machine)}`,
      `${loadsTable(limits)}\n${baselinesNote.replaceAll('. ', '.\n')}`,
      `Average of look-up plus order at p = 0.8 with five clients (ms): Bazaar ${formatMean(lookupAndOrder5.bazaar)}, ` +
        `bare chain ${formatMean(lookupAndOrder5.chain)}`,
      `Where the time of one client’s order goes (medians)\n\n${partsTable(limits)}`,
      ...disturbanceNote(disturbance),
      ...(growth === null ? [] : growthParts(growth)),
    ],
    failures: [
      ...(acknowledged === counted ? [] : [`${counted} orders are in the log, ${acknowledged} were acknowledged`]),
      ...(growth === null ? [] : growthFailures(growth)),
    ],
    json: roundDeep({
      ratios: { ...ratiosToBare(limits), ...(growth && growthFigures(growth)) },
      ...limits,
      // Earlier releases called `lookups50` and `orders64` by these `lean…` names. Scripts may still read them.
      loads: { ...loads, leanLookups50: lookups50, leanOrders64: loads.orders64 },
      lookupAndOrder5: lookupAndOrder5.bazaar,
      chain: { loads: ofOrders, lookupAndOrder5: lookupAndOrder5.chain },
      growth,
      judged: !isDisturbed(disturbance) && !isDisturbed(growth?.disturbance ?? null),
    }),
  })
}

function loadsTable({ loads, append }: Limits): string {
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

  return timesTable(['<request', '<server'], rows)
}

function partsTable({ parts, loads }: Limits): string {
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
  return textTable(['<part', '<measured as', 'ms', 'share'], cells)
}

function ratiosToBare({ loads, lookupAndOrder5, append }: Limits): object {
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
