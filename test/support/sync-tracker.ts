import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createTempDirectory } from './temp-directory.ts'

// Importing this module replaces Node's own sync calls, so import it before the code under test.

/** Background syncs are slow, so that code that doesn't wait for one gets ahead of it. */
const syncDurationMs = 10

let activeTracker: SyncTracker | null = null

/** A real directory, and what of it would survive a power failure. Only the newest tracker sees syncs. */
export class SyncTracker {
  readonly root = createTempDirectory()
  /** By inode: the content of each file or directory when its last finished sync began. */
  readonly #syncedContents = new Map<number, string>()
  readonly #misorderedSteps: string[] = []
  #runningSyncCount = 0

  constructor() {
    activeTracker = this
  }

  /** Returns what the file would hold after a power failure, or null if it might not exist. */
  readDurable(name: string): string | null {
    return this.#hasDurableName(name) ? this.#getSyncedContent(join(this.root, name)) : null
  }

  /** Lists what a power failure could lose now, and steps that began too early. For code that does one at a time. */
  findRisks(): string[] {
    const risks = [...this.#misorderedSteps]
    for (const name of this.#listNames()) {
      if (!this.#hasDurableName(name)) risks.push(`the name of ${name} isn't synced`)
      if (this.#isUnsyncedFile(join(this.root, name))) risks.push(`the content of ${name} isn't synced`)
    }

    return risks
  }

  /** Returns the function to call when the sync has finished. */
  beginSync(descriptor: number): () => void {
    const { ino } = fs.fstatSync(descriptor)
    const path = ['.', ...this.#listNames()].map(name => join(this.root, name)).find(path => getInode(path) === ino)
    if (path === undefined) return () => {}

    if (this.#runningSyncCount > 0) this.#misorderedSteps.push(`the sync before that of ${path} wasn't awaited`)
    this.#runningSyncCount++
    const content = readContent(path)

    return () => {
      this.#runningSyncCount--
      this.#syncedContents.set(ino, content)
    }
  }

  beginRename(path: string): void {
    if (this.#isUnsyncedFile(path)) this.#misorderedSteps.push(`${path} was renamed before it was synced`)
  }

  #listNames(): string[] {
    return fs.readdirSync(this.root, { recursive: true, encoding: 'utf8' })
  }

  #getSyncedContent(path: string): string {
    return this.#syncedContents.get(getInode(path)) ?? ''
  }

  #isUnsyncedFile(path: string): boolean {
    return fs.statSync(path).isFile() && this.#getSyncedContent(path) !== readContent(path)
  }

  #hasDurableName(name: string): boolean {
    if (name === '.') return true

    const path = join(this.root, name)
    const entries = this.#getSyncedContent(dirname(path)).split('\n')
    return entries.includes(describeEntry(path)) && this.#hasDurableName(dirname(name))
  }
}

function getInode(path: string): number {
  return fs.statSync(path, { throwIfNoEntry: false })?.ino ?? 0
}

function describeEntry(path: string): string {
  return `${getInode(path)} ${path.slice(dirname(path).length)}`
}

function readContent(path: string): string {
  if (fs.statSync(path).isFile()) return fs.readFileSync(path, 'latin1')

  const entries = fs.readdirSync(path).map(name => describeEntry(join(path, name)))
  return entries.join('\n')
}

async function syncSlowly(descriptor: number): Promise<void> {
  const finish = activeTracker?.beginSync(descriptor)
  await sleep(syncDurationMs)
  finish?.()
}

for (const name of ['fsync', 'fdatasync']) {
  Object.assign(fs, {
    [name]: (descriptor: number, callback: () => void) => void syncSlowly(descriptor).then(callback),
    [`${name}Sync`]: (descriptor: number) => activeTracker?.beginSync(descriptor)(),
  })
}

const { rename } = fs.promises
fs.promises.rename = async (from, to) => {
  activeTracker?.beginRename(String(from))
  await rename(from, to)
}
syncBuiltinESMExports()

// This comes last, because later imports run as soon as this module awaits. Node doesn't export the class.
const handle = await fs.promises.open(import.meta.filename)
for (const method of ['sync', 'datasync']) {
  Object.getPrototypeOf(handle)[method] = function (this: fs.promises.FileHandle) {
    return syncSlowly(this.fd)
  }
}
await handle.close()
