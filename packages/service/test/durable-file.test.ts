import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { FileStorage } from '@bazaar/data-directory'
import { CorruptFileError, DurableJSONFile, isDiskFull } from '@bazaar/service'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'

function createSystemError(code: string): Error {
  return Object.assign(new Error(code), { code })
}

/** A directory on a disk that loses everything unsynced when it crashes. */
class SimulatedDisk implements FileStorage {
  /** What a crash would leave: the synced directory entries, with each file's synced text. */
  #durable = new Map<string, string>()
  #files = new Map<string, { text: string; synced: string }>()
  /** The names of the operations so far, in order. */
  readonly calls: string[] = []
  /** Runs before each operation, and may throw to inject a fault. */
  fault: (call: string) => void = () => {}

  #recordOperation(name: string): void {
    this.calls.push(name)
    this.fault(name)
  }

  async create(path: string, text: string) {
    this.#recordOperation('create')
    const file = { text: '', synced: '' }
    this.#files.set(path, file)
    this.#recordOperation('write')
    file.text = text
    this.#recordOperation('sync')
    file.synced = text
  }

  async read(path: string) {
    const file = this.#files.get(path)
    if (file === undefined) throw createSystemError('ENOENT')
    return file.text
  }

  async rename(from: string, to: string) {
    this.#recordOperation('rename')
    const file = this.#files.get(from)
    if (file === undefined) throw createSystemError('ENOENT')

    this.#files.delete(from)
    this.#files.set(to, file)
    this.#recordOperation('syncDirectory')
    this.#durable = new Map([...this.#files].map(([path, { synced }]) => [path, synced]))
  }

  async remove(path: string) {
    this.#files.delete(path)
  }

  /** The file's possible contents after a crash now: without and with the unsynced directory changes. */
  afterCrash(path: string): (string | undefined)[] {
    return [this.#durable.get(path), this.#files.get(path)?.synced]
  }
}

const path = '/data/state.json'

t.test('a power failure at any moment leaves a complete write, never older than the last confirmed one', async t => {
  for (let crashAt = 0; ; crashAt += 1) {
    const disk = new SimulatedDisk()
    const file = new DurableJSONFile<number>(path, disk)
    let confirmed = 0
    disk.fault = () => {
      if (disk.calls.length === crashAt) throw createSystemError('CRASH')
    }

    for (const value of [1, 2, 3]) {
      const written = await file.write(value).then(
        () => true,
        () => false,
      )
      if (!written) break

      confirmed = value
    }

    for (const text of disk.afterCrash(path)) {
      const stored = text === undefined ? 0 : JSON.parse(text)
      t.ok(
        stored === confirmed || stored === confirmed + 1,
        `crash at call ${crashAt}: found ${stored} of ${confirmed}`,
      )
    }

    if (confirmed === 3) break
  }
})

t.test('a read error names the file', async t => {
  const tempDir = createTempDirectory()
  const path = join(tempDir, 'state.json')
  mkdirSync(path)

  const file = new DurableJSONFile(path)
  await t.rejects(file.read(), { code: 'EISDIR', message: RegExp(path) })
})

t.test('concurrent writes are coalesced; the last one wins and resolves last', async t => {
  const disk = new SimulatedDisk()
  const file = new DurableJSONFile<{ value: number }>(path, disk)
  const settled: number[] = []
  const data = { value: 0 }

  const write = (value: number) => {
    data.value = value
    return file.write(data).then(() => settled.push(value))
  }

  const writes = [write(0)]
  while (!disk.calls.includes('write')) await Promise.resolve()
  for (let value = 1; value < 20; value++) writes.push(write(value))
  data.value = -1
  await Promise.all(writes)
  t.strictSame(
    settled,
    Array.from({ length: 20 }, (_, value) => value),
  )
  t.strictSame(await file.read(), { value: 19 }, 'the data is serialized when write is called')
  t.equal(disk.calls.filter(call => call === 'rename').length, 2, 'the first write, and one for all that were queued')
})

t.test('a write can be retried after a full disk, but any other failure is permanent', async t => {
  const disk = new SimulatedDisk()
  const file = new DurableJSONFile<string>(path, disk)
  await file.write('old')
  disk.fault = call => {
    if (call === 'write') throw createSystemError('ENOSPC')
  }

  const error = await file.write('lost').catch(error => error)
  t.ok(isDiskFull(error))
  t.equal(await file.read(), 'old')
  t.strictSame(disk.afterCrash(`${path}.new`)[1], undefined)

  disk.fault = () => {}
  await file.write('new')
  t.equal(await file.read(), 'new')

  disk.fault = call => {
    if (call === 'syncDirectory') throw createSystemError('EIO')
  }
  await t.rejects(file.write('unsure'), { code: 'EIO' })

  disk.fault = () => {}
  await t.rejects(file.write('refused'), { code: 'EIO' }, 'the state of the disk is unknown')
})

t.test('on a real disk, a missing file is null, a corrupt one throws, and leftovers are replaced', async t => {
  const tempDir = createTempDirectory()
  const realPath = join(tempDir, 'state.json')
  writeFileSync(`${realPath}.new`, '{"half":')

  const file = new DurableJSONFile<{ term: number }>(realPath)
  t.equal(await file.read(), null)
  await file.write({ term: 7 })
  t.strictSame(await file.read(), { term: 7 })
  t.equal(readFileSync(realPath, 'utf8'), '{"term":7}\n')
  t.equal(statSync(realPath).mode & 0o777, 0o600)
  t.strictSame(readdirSync(tempDir), ['state.json'])

  writeFileSync(realPath, '{"term":')
  await t.rejects(file.read(), CorruptFileError)
  const fileInMissingDirectory = new DurableJSONFile<number>(join(tempDir, 'absent', 'state.json'))
  await t.rejects(fileInMissingDirectory.write(1), { code: 'ENOENT' })
})
