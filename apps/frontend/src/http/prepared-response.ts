import type { FastifyReply } from 'fastify'

/** Lets a handler return bytes, a stream, or a sent reply, which the compiler can't check against a schema. */
export function prepared(result: unknown): never {
  return result as never
}

/** Lets a handler return JSON that is already serialized, which Fastify would otherwise send as text. */
export function preparedJson(reply: FastifyReply, json: string | Buffer): never {
  reply.header('content-type', 'application/json; charset=utf-8')
  return prepared(json)
}
