import {
  bodyIdPattern,
  decodeRecordWrites,
  maxLogLineBytes,
  maxRecordWriteBytes,
  RecordBodyQuery,
  RecordUpdatesQuery,
  type ReplicaRoutes,
  SaltedBodyQuery,
} from '@bazaar/contract'
import type { TypedApp } from '@bazaar/service'
import Type from 'typebox'
import type { ReplicatedLog } from '../log/replicated-log.ts'
import type { FileBodyStore } from './file-body-store.ts'
import type { RecordReader } from './record-reader.ts'
import type { RecordStorage } from './record-storage.ts'

const bodyLimit = maxRecordWriteBytes + maxLogLineBytes

const BodyParams = Type.Object({ id: Type.String({ pattern: bodyIdPattern.source }) })

export interface RecordRoutesDeps {
  readonly log: ReplicatedLog
  readonly reader: RecordReader
  readonly writer: RecordStorage['writer']
}

/** The routes for frontends and commands. They share the replica's socket, which other servers can already reach. */
export function registerRecordRoutes(app: TypedApp<ReplicaRoutes>, { log, reader, writer }: RecordRoutesDeps): void {
  app.addContentTypeParser('application/octet-stream', { parseAs: 'buffer', bodyLimit }, (_request, body, done) =>
    done(null, body),
  )
  app.addHook('preClose', async () => reader.wakeWaiters())

  app.post('/records', { bodyLimit }, async request => {
    const body = request.body as Buffer
    const { key, writes } = decodeRecordWrites(body, (offset, length) => body.subarray(offset, offset + length))
    return { version: await writer.write(key, writes) }
  })

  app.get('/records', { schema: { querystring: RecordUpdatesQuery } }, async ({ query }) => {
    const afterIndex = Number(query.after)
    if (query.mode === 'wait') await reader.waitForChange(afterIndex)
    if (query.mode === 'latest') await log.readBarrier()

    return reader.getUpdates(afterIndex)
  })

  app.get('/records/body', { schema: { querystring: RecordBodyQuery } }, async ({ query }, reply) => {
    const body = await reader.readBody(query.path)
    if (body === null) return reply.code(204).send()
    return reply.header('record-version', body.version).send(body.bytes)
  })

  app.get('/records/salted-body', { schema: { querystring: SaltedBodyQuery } }, async ({ query }, reply) => {
    return (await reader.readSaltedBody({ ...query, size: Number(query.size) })) ?? reply.code(204).send()
  })
}

/** The routes through which replicas exchange bodies. Register them after the record routes. */
export function registerBodyRoutes(app: TypedApp<ReplicaRoutes>, bodies: FileBodyStore): void {
  app.put('/bodies/:id', { schema: { params: BodyParams }, bodyLimit }, async ({ params, body }, reply) => {
    await bodies.storeLocalCopy(params.id, body as Buffer)
    return reply.code(204).send()
  })

  app.get('/bodies/:id', { schema: { params: BodyParams } }, async ({ params }, reply) => {
    return (await bodies.readLocalCopy(params.id)) ?? reply.code(204).send()
  })
}
