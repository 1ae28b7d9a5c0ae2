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
  return hash('sha256', salted, 'buffer').toString('base64url', 0, bodyHashBytes)
}
