import { statfsSync } from 'node:fs'
import { BazaarError, Command, commandCalls, commandsPerRequestMax, OrderQuestion, queryCalls } from '@bazaar/contract'
import { buildService, CallServer, checkOf, healthRoute, metricsRoute, type Service } from '@bazaar/service'
import Type from 'typebox'
import { syncDurations } from './log/disk.ts'
import { feedsMax } from './log/log-feed.ts'
import type { Replica } from './replica.ts'
import { withTitles } from './shop/titles.ts'

const Commands = Type.Array(Command, { minItems: 1, maxItems: commandsPerRequestMax })
const checkCommands = checkOf(Commands, 'the list of commands')
const checkQuestion = checkOf(OrderQuestion, 'the question')
const LogQuery = Type.Object({ after: Type.String({ pattern: '^(0|[1-9][0-9]{0,15})$' }) })

/**
 * Builds a replica's HTTP server. Other processes upgrade connections at `/commands` and `/queries` and then send one request per
 * line. `GET /log?after=N` streams the committed log after index N.
 */
export function orderApp(name: string, replica: Replica): Service {
  const { sequencer, reader, feed, ledger } = replica
  const app = buildService({ name })

  const execute = async (asked: unknown, callerGone: AbortSignal) => {
    const results = await sequencer.execute(checkCommands(asked), callerGone)
    for (const result of results) {
      if (result.error !== undefined) continue
      result.order &&= withTitles(result.order, ledger)
      result.record &&= withTitles(result.record, ledger)
    }

    return results
  }

  const served = [
    { kind: commandCalls, execute },
    { kind: queryCalls, execute: async (asked: unknown) => reader.read(checkQuestion(asked)) },
  ]
  const server = new CallServer(app.server, served, error => app.log.error(error))
  app.get('/log', { schema: { querystring: LogQuery }, exposeHeadRoute: false }, (request, reply) => {
    if (feed.full) throw new BazaarError('OVERLOADED', `this replica streams its log to ${feedsMax} followers already`)
    reply.hijack()
    reply.raw.writeHead(200, { 'content-type': 'application/x-ndjson' })
    reply.raw.flushHeaders()
    feed.add(reply.raw, Number(request.query.after))
  })

  replicaStatusRoutes(app, replica)
  app.addHook('preClose', async () => {
    server.stop()
    feed.close()
  })

  return app
}

function replicaStatusRoutes(app: Service, { log, ledger, sequencer, watch, status, confirmedStatus }: Replica): void {
  healthRoute(app)
  app.get('/status', confirmedStatus)
  app.get('/votes', () => log.ballots?.list ?? [])
  app.get('/ready', (_request, reply) => {
    const ready = log.leadership.leader !== null
    reply.code(ready ? 200 : 503)
    return { status: ready ? 'ready' : 'no leader' }
  })

  const { gauge, counter, histogram } = metricsRoute(app)
  gauge('bazaar_log_applied_index', 'Index of the last applied log entry.', () => log.appliedIndex)
  gauge('bazaar_log_last_index', 'Index of the last log entry.', () => status().lastIndex)
  gauge('bazaar_log_commit_index', 'Index of the last log entry known to be committed.', () => status().commitIndex)
  histogram('bazaar_log_sync_duration_seconds', 'How long syncs to the disk took.', () => syncDurations)
  histogram('bazaar_batch_commands', 'Commands in each batch.', () => sequencer.batchSizes)
  gauge('bazaar_orders_by_state', 'Orders in each state.', () =>
    Object.entries(ledger.ordersByState).map(([state, value]) => ({ labels: { state }, value })),
  )
  gauge('bazaar_orders', 'Orders accepted.', () => ledger.orders)
  gauge('bazaar_units_held', 'Units held for customers who have not paid.', () => ledger.units.held)
  counter('bazaar_units_expired_total', 'Units that went back because nobody paid in time.', () => ledger.units.expired)
  counter('bazaar_units_returned_total', 'Units that customers gave back.', () => ledger.units.returned)
  gauge('bazaar_log_format', 'Format of the log.', () => ledger.format)
  gauge('bazaar_term', 'Raft term.', () => log.leadership.term)
  counter('bazaar_elections_total', 'Elections of a leader that this replica has heard of.', () => sequencer.elections)
  gauge('bazaar_leading', '1 while this replica leads.', () => (log.leadership.leading ? 1 : 0))
  gauge('bazaar_clock_behind_seconds', 'How far the clock is behind the newest order.', () =>
    Math.max(0, (ledger.times.latest - Date.now()) / 1000),
  )
  counter('bazaar_clock_jumps_total', 'Jumps of the clock by more than a minute.', () => watch.jumps)
  gauge('bazaar_disk_free_bytes', 'Free space on the disk with the orders.', () => space().free)
  gauge('bazaar_disk_size_bytes', 'Size of the disk with the orders.', () => space().size)
  gauge('bazaar_disk_full', '1 while the disk is too full for another order.', () => (log.accepting ? 0 : 1))
}

/** Free space and size of the disk with the orders, in bytes. The working directory is the data folder. */
function space(): { free: number; size: number } {
  const { bavail, blocks, bsize } = statfsSync('.')
  return { free: bavail * bsize, size: blocks * bsize }
}
