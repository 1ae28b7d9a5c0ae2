import { BazaarError, keyLengthMax, toScopedKey } from '@bazaar/contract'
import type { FastifyReply, FastifyRequest } from 'fastify'
import Type from 'typebox'
import type { AccessControl } from '../auth/access-control.ts'

export const idempotencyKeyHeader = {
  'Idempotency-Key': Type.String({
    minLength: 1,
    maxLength: keyLengthMax,
    title:
      'Use a new key for each order or change. If you repeat the request with the same key within a day, it is carried out only once.',
  }),
}

const visible = new RegExp(`^[\\x21-\\x7e]{1,${keyLengthMax}}$`)

/** A quoted text (RFC 9651, 3.3.3). Only `\"` and `\\` are escaped. */
const quoted = /^"((?:[\x20-\x21\x23-\x5b\x5d-\x7e]|\\["\\])*)"$/

/** Parses an `Idempotency-Key` header, quoted or not. Throws INVALID unless the key is 1–255 visible ASCII characters. */
export function parseIdempotencyKey(header: string | string[] | undefined): string | null {
  if (header === undefined) return null

  const text = String(header)
  const key = text.startsWith('"') ? quoted.exec(text)?.[1]?.replace(/\\(.)/g, '$1') : text
  if (key !== undefined && visible.test(key)) return key

  const shown = JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}…` : text)
  throw new BazaarError(
    'INVALID',
    `Idempotency-Key must be 1–${keyLengthMax} visible characters, bare or in quotes, got ${shown}`,
  )
}

export type IdempotencyKeyWrapper = <Result>(
  request: FastifyRequest,
  reply: FastifyReply,
  submit: (key: string) => Promise<Result>,
) => Promise<Result>

/** Sends commands with the client's idempotency key or a new one. A 503 response includes the key, for a safe retry. */
export function createIdempotencyKeyWrapper(newKey: () => string, access: AccessControl): IdempotencyKeyWrapper {
  return async (request, reply, submit) => {
    const key = parseIdempotencyKey(request.headers['idempotency-key']) ?? newKey()
    try {
      return await submit(toScopedKey(access.getCaller(request).tokenName, key))
    } catch (error) {
      if (error instanceof BazaarError && error.code === 503) reply.header('idempotency-key', key)
      throw error
    }
  }
}
