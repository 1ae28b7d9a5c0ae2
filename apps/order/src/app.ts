import { statfsSync } from 'node:fs'
import {
  BazaarError,
  Command,
  commandEndpoint,
  maxCommandsPerRequest,
  OrderQuery,
  queryEndpoint,
} from '@bazaar/contract'
import {
  buildService,
  CallServer,
  createValidator,
  registerHealthRoute,
  registerMetricsRoute,
  type Service,
} from '@bazaar/service'
import Type from 'typebox'
import { withProductTitles } from './domain/product-titles.ts'
import { syncDurationHistogram } from './log/disk.ts'
import { maxLogSubscribers } from './log/log-feed.ts'
import type { Replica } from './replica.ts'

const Commands = Type.Array(Command, { minItems: 1, maxItems: maxCommandsPerRequest })
const checkCommands = createValidator(Commands, 'the list of commands')
const checkQuestion = createValidator(OrderQuery, 'the question')
const LogQuery = Type.Object({ after: Type.String({ pattern: '^(0|[1-9][0-9]{0,15})$' }) })

/**
 * Builds a replica's HTTP server. Other processes upgrade connections at `/commands` and `/queries` and then send one request per
 * line. `GET /log?after=N` streams the committed log after index N.
 */
export function buildOrderApp(name: string, replica: Replica): Service {
  const { sequencer, reader, feed, ledger } = replica
  const app = buildService({ name })

  const execute = async (asked: unknown, callerGone: AbortSignal) => {
    const results = await sequencer.execute(checkCommands(asked), callerGone)
    for (const result of results) {
      if (result.error !== undefined) continue
      result.order &&= withProductTitles(result.order, ledger)
      result.record &&= withProductTitles(result.record, ledger)
    }

    return results
  }

  const served = [
    { kind: commandEndpoint, execute },
    { kind: queryEndpoint, execute: async (asked: unknown) => reader.read(checkQuestion(asked)) },
  ]
  const server = new CallServer(app.server, served, error => app.log.error(error))
  app.get('/log', { schema: { querystring: LogQuery }, exposeHeadRoute: false }, (request, reply) => {
    if (feed.isFull)
      throw new BazaarError('OVERLOADED', `this replica streams its log to ${maxLogSubscribers} followers already`)
    reply.hijack()
    reply.raw.writeHead(200, { 'content-type': 'application/x-ndjson' })
    reply.raw.flushHeaders()
    feed.subscribe(reply.raw, Number(request.query.after))
  })

  replicaStatusRoutes(app, replica)
  app.addHook('preClose', async () => {
    server.stop()
    feed.close()
  })

  return app
}

function replicaStatusRoutes(
  app: Service,
  { log, ledger, sequencer, clockMonitor: watch, getStatus: status, getConfirmedStatus: confirmedStatus }: Replica,
): void {
  registerHealthRoute(app)
  app.get('/status', confirmedStatus)
  app.get('/votes', () => log.voteHistory?.votes ?? [])
  app.get('/ready', (_request, reply) => {
    const ready = log.leadership.leader !== null
    reply.code(ready ? 200 : 503)
    return { status: ready ? 'ready' : 'no leader' }
  })

  const { gauge, counter, histogram } = registerMetricsRoute(app)
  gauge('bazaar_log_applied_index', 'Index of the last applied log entry.', () => log.appliedIndex)
  gauge('bazaar_log_last_index', 'Index of the last log entry.', () => status().lastIndex)
  gauge('bazaar_log_commit_index', 'Index of the last log entry known to be committed.', () => status().commitIndex)
  histogram('bazaar_log_sync_duration_seconds', 'How long syncs to the disk took.', () => syncDurationHistogram)
  histogram('bazaar_batch_commands', 'Commands in each batch.', () => sequencer.batchSizeHistogram)
  gauge('bazaar_orders_by_state', 'Orders in each state.', () =>
    Object.entries(ledger.ordersByState).map(([state, value]) => ({ labels: { state }, value })),
  )
  gauge('bazaar_orders', 'Orders accepted.', () => ledger.orderCount)
  gauge('bazaar_units_held', 'Units held for customers who have not paid.', () => ledger.units.held)
  counter('bazaar_units_expired_total', 'Units that went back because nobody paid in time.', () => ledger.units.expired)
  counter('bazaar_units_returned_total', 'Units that customers gave back.', () => ledger.units.returned)
  gauge('bazaar_log_format', 'Format of the log.', () => ledger.format)
  gauge('bazaar_term', 'Raft term.', () => log.leadership.term)
  counter(
    'bazaar_elections_total',
    'Elections of a leader that this replica has heard of.',
    () => sequencer.electionCount,
  )
  gauge('bazaar_leading', '1 while this replica leads.', () => (log.leadership.isLeader ? 1 : 0))
  gauge('bazaar_clock_behind_seconds', 'How far the clock is behind the newest order.', () =>
    Math.max(0, (ledger.times.latest - Date.now()) / 1000),
  )
  counter('bazaar_clock_jumps_total', 'Jumps of the clock by more than a minute.', () => watch.jumpCount)
  gauge('bazaar_disk_free_bytes', 'Free space on the disk with the orders.', () => space().free)
  gauge('bazaar_disk_size_bytes', 'Size of the disk with the orders.', () => space().size)
  gauge('bazaar_disk_full', '1 while the disk is too full for another order.', () => (log.isWritable ? 0 : 1))
}

/** Free space and size of the disk with the orders, in bytes. The working directory is the data folder. */
function space(): { free: number; size: number } {
  const { bavail, blocks, bsize } = statfsSync('.')
  return { free: bavail * bsize, size: blocks * bsize }
}
