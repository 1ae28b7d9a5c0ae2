import { globSync, readFileSync } from 'node:fs'
import { maxHeaderSize } from 'node:http'
import { fileURLToPath } from 'node:url'
import { idleTimeoutMs, lineBytesMax, requestTimeoutMs } from '@bazaar/client'
import {
  bodyBytesMax,
  type Command,
  callLineBytesMax,
  catalogsMax,
  commandsPerRequestMax,
  encodeFact,
  logLineBytesMax,
  nameLengthMax,
  priceMax,
  quantityMax,
  replicasMax,
  seal,
  storedKeyLengthMax,
} from '@bazaar/contract'
import t, { type Test } from 'tap'
import { waitersMax, waitMaxMs } from '../apps/catalog/src/catalog.ts'
import { changesHeartbeatMs, feedReadersMax } from '../apps/catalog/src/change-feed.ts'
import { leaderSearchMaxMs } from '../apps/catalog/src/commands.ts'
import { followerStatusTimeoutMs, followTimeoutMs, suspectAfterMs } from '../apps/catalog/src/log-follower.ts'
import { publicConnectionsMax } from '../apps/frontend/src/app.ts'
import { clusterStatusTimeoutMs } from '../apps/frontend/src/cluster-overview.ts'
import { heartbeatMs, subscribersMax } from '../apps/frontend/src/events.ts'
import { cacheLimits } from '../apps/frontend/src/lookups/cache.ts'
import { catalogLimits } from '../apps/frontend/src/lookups/catalogs.ts'
import { orderLimits } from '../apps/frontend/src/orders/command-sender.ts'
import { queriesMax } from '../apps/frontend/src/orders/queries.ts'
import { clusterPollMs } from '../apps/frontend/src/routes/events.ts'
import { pageActionTimeoutMs } from '../apps/frontend/src/supervisor.ts'
import { feedsMax, logHeartbeatMs } from '../apps/order/src/log/log-feed.ts'
import { recentLinesMin, ringWriteBytesMax } from '../apps/order/src/log/log-file.ts'
import { linesTogetherMax } from '../apps/order/src/log/replicated-log.ts'
import { ringBytes } from '../apps/order/src/log/ring.ts'
import { readsWaitingMax } from '../apps/order/src/order-reader.ts'
import { beatMs, leaseMs, pollMs, writeTimeoutMs } from '../apps/order/src/postgres-log/postgres-log.ts'
import {
  electionTicks,
  heartbeatTicks,
  idleHeartbeatTicks,
  jitterTicks,
  preferenceTicks,
} from '../apps/order/src/raft-log/raft-log.ts'
import { raftTickMs } from '../apps/order/src/raft-log/ticker.ts'
import { confirmationMaxMs } from '../apps/order/src/replica.ts'
import { batchCommandsMax, commandsWaitingMax } from '../apps/order/src/sequencer.ts'
import { stopMaxMs } from '../packages/cli/src/commands/control.ts'
import { roleTimeoutMs } from '../packages/client/src/leader.ts'
import { probeTimeoutMs } from '../packages/cluster/src/cluster.ts'
import { actionTimeoutMs, leaderWaitMs, startTimeoutMs } from '../packages/cluster/src/control.ts'
import { killAfterMs } from '../packages/cluster/src/managed-process.ts'
import { readyTimeoutMs } from '../packages/cluster/src/start-patience.ts'
import { statusTimeoutMs } from '../packages/cluster/src/status.ts'
import { answerTimeoutMs } from '../packages/lab/src/workload/http-connection.ts'
import { hintRetriesMax, hintRetryTicks } from '../packages/raft/src/candidate.ts'
import { channelsMax, lastAnswersMaxMs } from '../packages/service/src/call-server.ts'
import { connectionTimeoutMs, paramLengthMax, usualRequestTimeoutMs } from '../packages/service/src/service.ts'
import { gracefulStopMaxMs } from '../packages/service/src/start.ts'

/** Times, each named: each has to be over before the next. */
function inTime(t: Test, why: string, times: Record<string, number>): void {
  check(t, `${why}: ${listed(times, '<')}`, times, (one, next) => one < next)
}

/** Amounts, each named: each has to fit into the next. */
function fits(t: Test, why: string, amounts: Record<string, number>): void {
  check(t, `${why}: ${listed(amounts, '≤')}`, amounts, (one, next) => one <= next)
}

type Rule = (one: number, next: number) => boolean

function check(t: Test, text: string, limits: Record<string, number>, rule: Rule): void {
  const values = Object.values(limits)
  t.ok(
    values.slice(1).every((next, at) => rule(values[at] as number, next)),
    text,
  )
}

function listed(limits: Record<string, number>, sign: string): string {
  return Object.entries(limits)
    .map(([name, value]) => `${name} ${value}`)
    .join(` ${sign} `)
}

/** `count` heartbeats, and half of one for the way. */
const beats = (count: number, intervalMs: number): number => (count + 0.5) * intervalMs
const electionMs = electionTicks * raftTickMs

/** The last of the most replicas stands for election after so long; the votes take a round trip. */
const longestElectionMs = (electionTicks + preferenceTicks * (replicasMax - 1) + jitterTicks) * raftTickMs

t.test('who leads in a database gives up before another one takes over', async t => {
  const longestMs = beatMs + 2 * pollMs + writeTimeoutMs
  inTime(t, 'the last write that may still succeed was sent', { longestMs, leaseMs })
})

t.test('whoever may answer late is heard out', async t => {
  const { orderDeadlineMs } = orderLimits
  const { lookupDeadlineMs } = catalogLimits
  inTime(t, 'an order is answered before its socket is given up', { orderDeadlineMs, connectionTimeoutMs })
  inTime(t, 'and a look-up', { lookupDeadlineMs, connectionTimeoutMs })
  inTime(t, 'a benchmark waits for as long as the shop tries', { orderDeadlineMs, answerTimeoutMs })
  inTime(t, 'a request may be sent slowly', { usualRequestTimeoutMs, connectionTimeoutMs })
  inTime(t, 'an order is tried more than once', { twice: 2 * orderLimits.attemptTimeoutMs, orderDeadlineMs })
  inTime(t, 'and a look-up', { twice: 2 * catalogLimits.attemptTimeoutMs, lookupDeadlineMs })
})

t.test('who gives up is forgotten by who waits', async t => {
  const { attemptTimeoutMs } = catalogLimits
  inTime(t, 'a look-up waits for the log while somebody waits for it', { waitMaxMs, attemptTimeoutMs })
  const attemptsWaiting = 1 + Math.ceil(electionMs / orderLimits.attemptTimeoutMs)
  fits(t, 'a read waits until its replica knows that it no longer leads, and is repeated meanwhile', {
    repeated: attemptsWaiting * queriesMax,
    readsWaitingMax,
  })
})

t.test('silence that counts as death is longer than the pause between two heartbeats', async t => {
  inTime(t, 'of a leader to which nothing is proposed', { threeTimes: 3 * idleHeartbeatTicks, electionTicks })
  inTime(t, 'of one that is busy', { heartbeatTicks, idleHeartbeatTicks })
  const { feedTimeoutMs } = cacheLimits
  inTime(t, 'of a catalog', { threeTimes: beats(3, changesHeartbeatMs), feedTimeoutMs, idleTimeoutMs })
  inTime(t, 'of a replica’s log', { once: beats(1, logHeartbeatMs), suspectAfterMs })
  inTime(t, 'for good', { threeTimes: beats(3, logHeartbeatMs), followTimeoutMs, idleTimeoutMs })
  inTime(t, 'of the public events', { twice: beats(2, heartbeatMs), connectionTimeoutMs })

  const askedMs = suspectAfterMs + followerStatusTimeoutMs
  inTime(t, 'a silent leader’s successor is asked for in time', { askedMs, followTimeoutMs })
})

t.test('who waits for a leader outlasts an election', async t => {
  const { orderDeadlineMs } = orderLimits
  inTime(t, 'with the most replicas', { longestElectionMs, leaderSearchMaxMs, leaderWaitMs, orderDeadlineMs })
  inTime(t, 'quick votes after a hint come first', { hints: hintRetriesMax * hintRetryTicks, electionTicks })
  fits(t, 'ranks are further apart than chance brings them together', { jitterTicks, preferenceTicks })
})

t.test('who asks for a status waits for longer than who gathers it', async t => {
  inTime(t, 'the supervisor asks whether the shop is ready', { clusterStatusTimeoutMs, probeTimeoutMs })
  inTime(t, 'a client asks for the cluster', { clusterStatusTimeoutMs, requestTimeoutMs })
  inTime(t, 'readers of the events hear of it', { clusterStatusTimeoutMs, clusterPollMs })
  inTime(t, 'a command asks the supervisor', { statusTimeoutMs, leaderWaitMs, actionTimeoutMs })
  inTime(t, 'and so does the page', { actionTimeoutMs, pageActionTimeoutMs })
  inTime(t, 'a database says whether its replica still leads', { confirmationMaxMs, roleTimeoutMs })
  inTime(t, 'a catalog looks for another replica', { confirmationMaxMs, followerStatusTimeoutMs })
  inTime(t, 'a process is started', { probeTimeoutMs, startTimeoutMs, actionTimeoutMs, readyTimeoutMs })
})

t.test('a process that stops is not killed meanwhile', async t => {
  inTime(t, 'each part of it has its time', { lastAnswersMaxMs, gracefulStopMaxMs, killAfterMs })
  // The front-end stops first, and then all others together.
  inTime(t, 'nor is the shop given up', { twice: 2 * killAfterMs, stopMaxMs })
})

t.test('what one process has under way, the next has room for', async t => {
  const { ordersWaitingMax } = orderLimits
  const { fetchesMax } = cacheLimits
  fits(t, 'the orders of a front-end', { ordersWaitingMax, commandsWaitingMax })
  fits(t, 'what travels together is judged together', { commandsPerRequestMax, batchCommandsMax })
  fits(t, 'and its lines are in memory when followers ask for them', { batchCommandsMax, recentLinesMin })
  fits(t, 'as are those sent together', { linesTogetherMax, recentLinesMin })
  fits(t, 'the look-ups of a front-end', { fetchesMax, waitersMax })

  // Whoever was cut off may connect again before the old connection is gone; a front-end has one for orders, one for queries.
  fits(t, 'callers of a replica', { frontendAndCatalogs: 2 * (2 + catalogsMax), channelsMax })
  fits(t, 'followers of its log', { catalogs: 2 * catalogsMax, feedsMax })
  fits(t, 'front-ends of a catalog', { frontends: 2, feedReadersMax })
  fits(t, 'readers of the events leave room for customers', { twice: 2 * subscribersMax, publicConnectionsMax })
})

t.test('what may be sent fits into what carries it', async t => {
  // JSON has two characters for a quotation mark, and up to four bytes for any other; the log twelve where it escapes.
  const name = '🦊'.repeat(nameLengthMax)
  const key = '"'.repeat(storedKeyLengthMax)
  const command: Command = { type: 'product', key, name, price: priceMax - 1e-9, quantity: quantityMax }
  const escaped = JSON.stringify({ name, quantity: quantityMax, type: 'sell' }).replaceAll('🦊', '\\ud83e\\udd8a')
  fits(t, 'an order, however it is written', { order: Buffer.byteLength(escaped), bodyBytesMax })

  const commands = Buffer.byteLength(JSON.stringify(Array(commandsPerRequestMax).fill(command)))
  fits(t, 'a call with the most commands', { commands, callLineBytesMax })
  const order = {
    type: 'sell',
    number: Number.MAX_SAFE_INTEGER,
    name,
    quantity: quantityMax,
    price: 1 / 3,
    key,
  } as const

  const line = seal(Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER, encodeFact(order)).length
  fits(t, 'a line of the log', { line, logLineBytesMax, lineBytesMax })
  fits(t, 'what is written to the ring', { ringWriteBytesMax, ringBytes })
  fits(t, 'a name in a path, which a schema judges', { maxHeaderSize, paramLengthMax })
})

t.test('every limit says its reason where it stands', async t => {
  const root = fileURLToPath(new URL('..', import.meta.url))
  const limit = /^(?:export )?const \w+(?:Max|Min|Ms|Ticks) =/
  const bare = globSync(['apps/*/src/**/*.ts', 'packages/{client,cluster,contract,raft,service}/src/**/*.ts'], {
    cwd: root,
  })
    .sort()
    .flatMap(path => {
      const lines = readFileSync(`${root}${path}`, 'utf8').split('\n')
      // Of limits that stand together the first speaks for all.
      const isSaid = (at: number): boolean =>
        /\*\/$/.test(lines[at - 1] ?? '') || (limit.test(lines[at - 1] ?? '') && isSaid(at - 1))
      return lines.flatMap((line, at) => (limit.test(line) && !isSaid(at) ? [`${path}: ${line}`] : []))
    })
  t.strictSame(bare, [])
})
