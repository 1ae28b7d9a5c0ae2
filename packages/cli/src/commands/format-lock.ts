import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { keepFormatFile, pathExists } from '@bazaar/data-directory'

/** Tells this lock from one that a person or a deployment created. */
const lockText = 'upgrade --to\n'

/** The file that keeps the log's format during a rollback, so that the target version can still read the log. */
export class FormatLock {
  readonly path: string

  constructor(dataDirectory: string) {
    this.path = join(dataDirectory, keepFormatFile)
  }

  acquire(): void {
    if (!pathExists(this.path)) writeFileSync(this.path, lockText)
  }

  /** Also removes the lock of an earlier rollback that failed or was interrupted. */
  release(): void {
    if (pathExists(this.path) && readFileSync(this.path, 'utf8') === lockText) rmSync(this.path)
  }
}
