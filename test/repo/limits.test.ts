import { globSync, readFileSync } from 'node:fs'
import { maxHeaderSize } from 'node:http'
import { fileURLToPath } from 'node:url'
import { maxStreamLineBytes, requestTimeoutMs, streamIdleTimeoutMs } from '@bazaar/client'
import {
  bodyBytesMax,
  type Command,
  encodeLogEvent,
  encodeLogLine,
  maxCatalogs,
  maxCommandsPerRequest,
  maxLogLineBytes,
  maxReplicas,
  maxRpcMessageBytes,
  maxScopedKeyLength,
  nameLengthMax,
  priceMax,
  quantityMax,
} from '@bazaar/contract'
import t, { type Test } from 'tap'
import { lookupWaitTimeoutMs, maxWaitingLookups } from '../../apps/catalog/src/catalog.ts'
import { changeFeedHeartbeatMs, maxFeedSubscribers } from '../../apps/catalog/src/change-feed.ts'
import { leaderSearchTimeoutMs } from '../../apps/catalog/src/command-sender.ts'
import {
  followerStatusTimeoutMs,
  leaderSilenceThresholdMs,
  logStreamIdleTimeoutMs,
} from '../../apps/catalog/src/log-follower.ts'
import { maxPublicConnections } from '../../apps/frontend/src/app.ts'
import { clusterStatusTimeoutMs } from '../../apps/frontend/src/cluster/monitor.ts'
import { supervisorActionTimeoutMs } from '../../apps/frontend/src/cluster/supervisor-client.ts'
import { eventStreamHeartbeatMs, maxEventSubscribers } from '../../apps/frontend/src/events/broadcaster.ts'
import { defaultOrderLimits } from '../../apps/frontend/src/orders/command-sender.ts'
import { maxPendingOrderQueries } from '../../apps/frontend/src/orders/queries.ts'
import { defaultCacheLimits } from '../../apps/frontend/src/products/cache.ts'
import { defaultCatalogLimits } from '../../apps/frontend/src/products/catalog-pool.ts'
import { clusterPollIntervalMs } from '../../apps/frontend/src/routes/events.ts'
import { logHeartbeatMs, maxLogSubscribers } from '../../apps/order/src/log/log-feed.ts'
import { maxRingWriteBytes, minCachedLines } from '../../apps/order/src/log/log-file.ts'
import { maxLinesPerBatch } from '../../apps/order/src/log/replicated-log.ts'
import { ringSizeBytes } from '../../apps/order/src/log/write-ahead-ring.ts'
import { maxPendingReads } from '../../apps/order/src/order-reader.ts'
import {
  databasePollIntervalMs,
  leaderHeartbeatIntervalMs,
  leaderLeaseMs,
  writeTimeoutMs,
} from '../../apps/order/src/postgres-log/postgres-log.ts'
import {
  electionTicks,
  heartbeatTicks,
  idleHeartbeatTicks,
  jitterTicks,
  preferenceTicks,
} from '../../apps/order/src/raft-log/raft-log.ts'
import { raftTickMs } from '../../apps/order/src/raft-log/ticker.ts'
import { leaderConfirmationTimeoutMs } from '../../apps/order/src/replica.ts'
import { maxCommandsPerBatch, maxQueuedCommands } from '../../apps/order/src/sequencer.ts'
import { shopStopTimeoutMs } from '../../packages/cli/src/commands/process-control.ts'
import { leaderProbeTimeoutMs } from '../../packages/client/src/leader.ts'
import { probeTimeoutMs } from '../../packages/cluster/src/cluster.ts'
import { actionTimeoutMs, leaderWaitTimeoutMs, startTimeoutMs } from '../../packages/cluster/src/control.ts'
import { shutdownGracePeriodMs } from '../../packages/cluster/src/managed-process.ts'
import { baseReadyTimeoutMs } from '../../packages/cluster/src/startup-timeout.ts'
import { statusTimeoutMs } from '../../packages/cluster/src/status.ts'
import { httpResponseTimeoutMs } from '../../packages/lab/src/workload/http-connection.ts'
import { defaultMaxFastRetries, fastRetryTicks } from '../../packages/raft/src/candidate.ts'
import { callDrainTimeoutMs, maxCallChannels } from '../../packages/service/src/call-server.ts'
import {
  connectionTimeoutMs,
  defaultServerRequestTimeoutMs,
  maxRouteParamLength,
} from '../../packages/service/src/service.ts'
import { gracefulShutdownTimeoutMs } from '../../packages/service/src/start.ts'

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
const longestElectionMs = (electionTicks + preferenceTicks * (maxReplicas - 1) + jitterTicks) * raftTickMs

t.test('who leads in a database gives up before another one takes over', async t => {
  const longestMs = leaderHeartbeatIntervalMs + 2 * databasePollIntervalMs + writeTimeoutMs
  inTime(t, 'the last write that may still succeed was sent', { longestMs, leaseMs: leaderLeaseMs })
})

t.test('whoever may answer late is heard out', async t => {
  const { orderDeadlineMs } = defaultOrderLimits
  const { lookupDeadlineMs } = defaultCatalogLimits
  inTime(t, 'an order is answered before its socket is given up', { orderDeadlineMs, connectionTimeoutMs })
  inTime(t, 'and a look-up', { lookupDeadlineMs, connectionTimeoutMs })
  inTime(t, 'a benchmark waits for as long as the shop tries', {
    orderDeadlineMs,
    answerTimeoutMs: httpResponseTimeoutMs,
  })
  inTime(t, 'a request may be sent slowly', {
    usualRequestTimeoutMs: defaultServerRequestTimeoutMs,
    connectionTimeoutMs,
  })
  inTime(t, 'an order is tried more than once', { twice: 2 * defaultOrderLimits.attemptTimeoutMs, orderDeadlineMs })
  inTime(t, 'and a look-up', { twice: 2 * defaultCatalogLimits.attemptTimeoutMs, lookupDeadlineMs })
})

t.test('who gives up is forgotten by who waits', async t => {
  const { attemptTimeoutMs } = defaultCatalogLimits
  inTime(t, 'a look-up waits for the log while somebody waits for it', {
    waitMaxMs: lookupWaitTimeoutMs,
    attemptTimeoutMs,
  })
  const attemptsWaiting = 1 + Math.ceil(electionMs / defaultOrderLimits.attemptTimeoutMs)
  fits(t, 'a read waits until its replica knows that it no longer leads, and is repeated meanwhile', {
    repeated: attemptsWaiting * maxPendingOrderQueries,
    readsWaitingMax: maxPendingReads,
  })
})

t.test('silence that counts as death is longer than the pause between two heartbeats', async t => {
  inTime(t, 'of a leader to which nothing is proposed', { threeTimes: 3 * idleHeartbeatTicks, electionTicks })
  inTime(t, 'of one that is busy', { heartbeatTicks, idleHeartbeatTicks })
  const { feedTimeoutMs } = defaultCacheLimits
  inTime(t, 'of a catalog', {
    threeTimes: beats(3, changeFeedHeartbeatMs),
    feedTimeoutMs,
    idleTimeoutMs: streamIdleTimeoutMs,
  })
  inTime(t, 'of a replica’s log', { once: beats(1, logHeartbeatMs), suspectAfterMs: leaderSilenceThresholdMs })
  inTime(t, 'for good', {
    threeTimes: beats(3, logHeartbeatMs),
    followTimeoutMs: logStreamIdleTimeoutMs,
    idleTimeoutMs: streamIdleTimeoutMs,
  })
  inTime(t, 'of the public events', { twice: beats(2, eventStreamHeartbeatMs), connectionTimeoutMs })

  const askedMs = leaderSilenceThresholdMs + followerStatusTimeoutMs
  inTime(t, 'a silent leader’s successor is asked for in time', { askedMs, followTimeoutMs: logStreamIdleTimeoutMs })
})

t.test('who waits for a leader outlasts an election', async t => {
  const { orderDeadlineMs } = defaultOrderLimits
  inTime(t, 'with the most replicas', {
    longestElectionMs,
    leaderSearchMaxMs: leaderSearchTimeoutMs,
    leaderWaitMs: leaderWaitTimeoutMs,
    orderDeadlineMs,
  })
  inTime(t, 'quick votes after a hint come first', { hints: defaultMaxFastRetries * fastRetryTicks, electionTicks })
  fits(t, 'ranks are further apart than chance brings them together', { jitterTicks, preferenceTicks })
})

t.test('who asks for a status waits for longer than who gathers it', async t => {
  inTime(t, 'the supervisor asks whether the shop is ready', { clusterStatusTimeoutMs, probeTimeoutMs })
  inTime(t, 'a client asks for the cluster', { clusterStatusTimeoutMs, requestTimeoutMs })
  inTime(t, 'readers of the events hear of it', { clusterStatusTimeoutMs, clusterPollMs: clusterPollIntervalMs })
  inTime(t, 'a command asks the supervisor', { statusTimeoutMs, leaderWaitMs: leaderWaitTimeoutMs, actionTimeoutMs })
  inTime(t, 'and so does the page', { actionTimeoutMs, pageActionTimeoutMs: supervisorActionTimeoutMs })
  inTime(t, 'a database says whether its replica still leads', {
    confirmationMaxMs: leaderConfirmationTimeoutMs,
    roleTimeoutMs: leaderProbeTimeoutMs,
  })
  inTime(t, 'a catalog looks for another replica', {
    confirmationMaxMs: leaderConfirmationTimeoutMs,
    followerStatusTimeoutMs,
  })
  inTime(t, 'a process is started', {
    probeTimeoutMs,
    startTimeoutMs,
    actionTimeoutMs,
    readyTimeoutMs: baseReadyTimeoutMs,
  })
})

t.test('a process that stops is not killed meanwhile', async t => {
  inTime(t, 'each part of it has its time', {
    lastAnswersMaxMs: callDrainTimeoutMs,
    gracefulStopMaxMs: gracefulShutdownTimeoutMs,
    killAfterMs: shutdownGracePeriodMs,
  })
  // The front-end stops first, and then all others together.
  inTime(t, 'nor is the shop given up', { twice: 2 * shutdownGracePeriodMs, stopMaxMs: shopStopTimeoutMs })
})

t.test('what one process has under way, the next has room for', async t => {
  const { maxPendingOrders } = defaultOrderLimits
  const { maxPendingFetches } = defaultCacheLimits
  fits(t, 'the orders of a front-end', { ordersWaitingMax: maxPendingOrders, commandsWaitingMax: maxQueuedCommands })
  fits(t, 'what travels together is judged together', {
    commandsPerRequestMax: maxCommandsPerRequest,
    batchCommandsMax: maxCommandsPerBatch,
  })
  fits(t, 'and its lines are in memory when followers ask for them', {
    batchCommandsMax: maxCommandsPerBatch,
    recentLinesMin: minCachedLines,
  })
  fits(t, 'as are those sent together', { linesTogetherMax: maxLinesPerBatch, recentLinesMin: minCachedLines })
  fits(t, 'the look-ups of a front-end', { fetchesMax: maxPendingFetches, waitersMax: maxWaitingLookups })

  // Whoever was cut off may connect again before the old connection is gone; a front-end has one for orders, one for queries.
  fits(t, 'callers of a replica', { frontendAndCatalogs: 2 * (2 + maxCatalogs), channelsMax: maxCallChannels })
  fits(t, 'followers of its log', { catalogs: 2 * maxCatalogs, feedsMax: maxLogSubscribers })
  fits(t, 'front-ends of a catalog', { frontends: 2, feedReadersMax: maxFeedSubscribers })
  fits(t, 'readers of the events leave room for customers', {
    twice: 2 * maxEventSubscribers,
    publicConnectionsMax: maxPublicConnections,
  })
})

t.test('what may be sent fits into what carries it', async t => {
  // JSON has two characters for a quotation mark, and up to four bytes for any other; the log twelve where it escapes.
  const name = '🦊'.repeat(nameLengthMax)
  const key = '"'.repeat(maxScopedKeyLength)
  const command: Command = { type: 'product', key, name, price: priceMax - 1e-9, quantity: quantityMax }
  const escaped = JSON.stringify({ name, quantity: quantityMax, type: 'sell' }).replaceAll('🦊', '\\ud83e\\udd8a')
  fits(t, 'an order, however it is written', { order: Buffer.byteLength(escaped), bodyBytesMax })

  const commands = Buffer.byteLength(JSON.stringify(Array(maxCommandsPerRequest).fill(command)))
  fits(t, 'a call with the most commands', { commands, callLineBytesMax: maxRpcMessageBytes })
  const order = {
    type: 'sell',
    number: Number.MAX_SAFE_INTEGER,
    name,
    quantity: quantityMax,
    price: 1 / 3,
    key,
  } as const

  const line = encodeLogLine(Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER, encodeLogEvent(order)).length
  fits(t, 'a line of the log', { line, logLineBytesMax: maxLogLineBytes, lineBytesMax: maxStreamLineBytes })
  fits(t, 'what is written to the ring', { ringWriteBytesMax: maxRingWriteBytes, ringBytes: ringSizeBytes })
  fits(t, 'a name in a path, which a schema judges', { maxHeaderSize, paramLengthMax: maxRouteParamLength })
})

t.test('every limit says its reason where it stands', async t => {
  const root = fileURLToPath(new URL('../..', import.meta.url))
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
