import { hash } from 'node:crypto'
import { join } from 'node:path'

/** 128 bits detect damage, and keep log entries short. */
const bodyHashBytes = 16

/** The directory in which a replica such as `order-1` keeps the bodies of records, one file per body. */
export function bodiesDirectoryPath(dataDirectory: string, replica: string): string {
  return join(dataDirectory, replica, 'bodies')
}

/** The `hash` in a body's `BodyRef`. `salted` is the content of the body's file. */
export function hashBody(salted: Buffer): string {
  return formatBodyHash(hash('sha256', salted, 'buffer'))
}

export function formatBodyHash(sha256: Buffer): string {
  return sha256.toString('base64url', 0, bodyHashBytes)
}

const bodyLineHeadPattern = /^\{"body":"(\d{1,15}-\d{1,15})","bytes":"/
const bodyLineTail = '"}\n'

/** Encodes a body as one line of JSON, so that it can travel in one stream with log lines, as in a backup. */
export function encodeBodyLine(id: string, salted: Buffer): string {
  return `{"body":"${id}","bytes":"${salted.toString('base64')}${bodyLineTail}`
}

export function isBodyLine(line: string): boolean {
  return bodyLineHeadPattern.test(line)
}

/** Decodes a line that `isBodyLine` accepts. Only the body's hash shows whether it is intact. */
export function decodeBodyLine(line: string): { id: string; salted: Buffer } {
  const [head = '', id = ''] = bodyLineHeadPattern.exec(line) ?? []

  // A substring would keep the whole line in memory for as long as the caller keeps the id.
  const detachedId = Buffer.from(id).toString()
  return { id: detachedId, salted: Buffer.from(line.slice(head.length, -bodyLineTail.length), 'base64') }
}
