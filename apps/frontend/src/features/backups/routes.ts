import type { ServerResponse } from 'node:http'
import { Readable } from 'node:stream'
import { BackupBucketChange, BackupStatus, dataEnvelope, RecordedBackup } from '@bazaar/contract'
import type { FastifyReply } from 'fastify'
import Type from 'typebox'
import type { BackupTracker } from '../../cluster/backup-tracker.ts'
import { allowSlowWork } from '../../http/idle-timeout.ts'
import { prepared } from '../../http/prepared-response.ts'
import type { PublicApp } from '../../http/public-app.ts'
import { readErrors, writeErrors } from '../../http/route-options.ts'
import type { BackupSystem } from './backup-system.ts'

interface BackupRouteDeps {
  backups: BackupSystem
  tracker: BackupTracker
}

const backupContentType = 'application/x-ndjson'

/** The owner's routes for backups. */
export async function backupRoutes(app: PublicApp, deps: BackupRouteDeps): Promise<void> {
  registerNightlyRoutes(app, deps)
  registerDownloadRoute(app, deps)
  registerRecordBackupRoute(app, deps)
}

function registerNightlyRoutes(app: PublicApp, { backups }: BackupRouteDeps): void {
  const response = { 200: dataEnvelope(BackupStatus) }
  const describeBackups = async () => ({ data: await backups.getStatus() })

  app.get(
    '/backups',
    {
      config: { requires: 'owner' },
      schema: {
        operationId: 'getBackups',
        tags: ['backups'],
        summary: 'Get the destinations and status of nightly backups',
        response,
        errors: readErrors,
      },
    },
    describeBackups,
  )

  app.put(
    '/backups/destination',
    {
      config: { requires: 'owner' },
      schema: {
        operationId: 'setBackupBucket',
        tags: ['backups'],
        summary: 'Back up to an S3-compatible bucket every night',
        description:
          "Writes, reads and deletes a test object first. If that fails, nothing is saved, and the error's `cause` says why. Otherwise the first backup starts at once. The secret is never returned.",
        body: BackupBucketChange,
        requestExamples: {
          'Amazon S3': {
            region: 'eu-central-1',
            bucket: 'my-shop-backups',
            accessKeyId: 'AKIA…',
            secretAccessKey: '…',
          },
        },
        response,
        errors: ['WRONG_STATE', ...writeErrors],
      },
    },
    async ({ body }) => {
      await backups.saveBucket(body)
      return describeBackups()
    },
  )

  app.delete(
    '/backups/destination',
    {
      config: { requires: 'owner' },
      schema: {
        operationId: 'removeBackupBucket',
        tags: ['backups'],
        summary: 'Stop backing up to the bucket',
        description: 'The backups in the bucket stay. `--backup-to` is not affected.',
        response,
        errors: writeErrors,
      },
    },
    async () => {
      await backups.removeBucket()
      return describeBackups()
    },
  )

  app.post(
    '/backups/run',
    {
      config: { requires: 'owner' },
      schema: {
        operationId: 'startBackup',
        tags: ['backups'],
        summary: 'Back up to every destination now',
        description: 'Responds before the backups are done. Poll `GET /backups` until `isRunning` is false.',
        response,
        errors: ['WRONG_STATE', ...writeErrors],
      },
    },
    async () => {
      await backups.requestBackup()
      return describeBackups()
    },
  )
}

/** A client that stops reading is disconnected by the server's idle timeout, which also ends its backup. */
function registerDownloadRoute(app: PublicApp, { backups }: BackupRouteDeps): void {
  // A download would hold up a shutdown.
  const responses = new Set<ServerResponse>()
  app.addHook('preClose', async () => responses.forEach(breakConnection))

  app.get(
    '/backup',
    {
      config: { requires: 'owner' },
      schema: {
        operationId: 'downloadBackup',
        tags: ['backups'],
        summary: 'Download a new backup',
        description:
          'Returns the same file that `bazaar backup` writes. If the backup fails midway, the connection is closed. Only one download runs at a time.',
        produces: [backupContentType],
        response: { 200: Type.String({ examples: ['(the backup, as one JSON value per line)'] }) },
        responseHeaders: { 'Content-Disposition': Type.String({ description: 'Suggests a file name.' }) },
        errors: readErrors,
      },
    },
    async (request, reply: FastifyReply) => {
      const time = new Date().toISOString().replace(/[-:]|\.\d+/g, '')
      const headers = {
        'content-type': backupContentType,
        'content-disposition': `attachment; filename="bazaar-${time}.jsonl"`,
        // Otherwise nginx would copy the backup to its own disk.
        'x-accel-buffering': 'no',
      }
      if (request.method === 'HEAD') return prepared(reply.headers(headers).send())

      const download = new AbortController()
      responses.add(reply.raw)
      reply.raw.once('close', () => {
        responses.delete(reply.raw)
        download.abort()
      })
      if (request.socket.destroyed) download.abort()

      // Until the first bytes exist, a failure can still be an error response.
      const chunks = backups.downloads.stream(download)
      const readChunk = () => allowSlowWork(request, () => chunks.next())
      const first = await readChunk()

      const file = Readable.from(resetOnFailure(first, readChunk, reply.raw), { objectMode: false })
      return prepared(reply.headers(headers).send(file))
    },
  )
}

type Chunk = IteratorResult<Buffer>

async function* resetOnFailure(first: Chunk, readChunk: () => Promise<Chunk>, response: ServerResponse) {
  try {
    for (let chunk = first; !chunk.done; chunk = await readChunk()) yield chunk.value
  } catch (error) {
    breakConnection(response)
    throw error
  }
}

/** In HTTP/1.0, which nginx speaks to the shop by default, an orderly close would look like the end of the file. */
function breakConnection({ socket }: ServerResponse): void {
  const isPlainTcp = socket?.remotePort !== undefined && !('encrypted' in socket)
  if (isPlainTcp) socket.resetAndDestroy()
  else socket?.destroy()
}

function registerRecordBackupRoute(app: PublicApp, { tracker: backups }: BackupRouteDeps): void {
  app.post(
    '/backups',
    {
      config: { requires: 'owner' },
      schema: {
        operationId: 'recordBackup',
        tags: ['backups'],
        summary: 'Record a backup that was made another way',
        description:
          'Call this after a disk snapshot or a database dump, to clear the `backup-missing` alert. It does not create a backup. `bazaar backup` records its backups automatically.',
        response: { 200: dataEnvelope(RecordedBackup) },
        errors: writeErrors,
      },
    },
    async () => {
      await backups.record()
      const now = Date.now()
      return { data: { lastAt: new Date(backups.getLastBackupTime(now) ?? now).toISOString() } }
    },
  )
}
