import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { run } from '../../../../test/support/exec.ts'
import { S3Server, s3SkipReason } from '../../../../test/support/s3-server.ts'
import type { BackupDestination } from '../../src/destinations/destination.ts'
import { parseS3Settings, type S3Settings } from '../../src/destinations/destination-settings.ts'
import { checkDestination, openDestination } from '../../src/destinations/open-destination.ts'

const MiB = 2 ** 20

/** Yields chunks whose size doesn't divide that of an upload's part. */
async function* toChunks(content: Buffer | string): AsyncIterable<Buffer> {
  const bytes = Buffer.from(content)
  for (let start = 0; start < bytes.length; start += 100_003) yield bytes.subarray(start, start + 100_003)
}

/** What every destination must do. It starts empty, and keeps its files in `directory`. */
async function testDestination(t: Test, destination: BackupDestination, directory: string): Promise<void> {
  await t.test('a new destination is empty, also after it has been checked', async t => {
    t.strictSame(await destination.list(), [])
    await checkDestination(destination)
    t.strictSame(await destination.list(), [])
  })

  await t.test('files of any size are stored, listed, read and deleted', async t => {
    for (const bytes of [0, 1, 8 * MiB, 8 * MiB + 1, 16 * MiB]) {
      const content = randomBytes(bytes)
      await destination.put('a file+ü', toChunks(content))

      t.strictSame(await destination.list(), [{ name: 'a file+ü', bytes }])
      t.ok(content.equals(await buffer(destination.get('a file+ü'))), `${bytes} bytes`)
      await destination.delete('a file+ü')
    }
  })

  await t.test('a missing file can be deleted, but not read', async t => {
    await destination.delete('missing')
    await t.rejects(buffer(destination.get('missing')), { problem: 'missing-file', message: /missing doesn't exist/ })
  })

  await t.test('a file is replaced only once all of it has arrived', async t => {
    const failure = new Error('the shop has stopped')
    async function* failHalfway(): AsyncIterable<Buffer> {
      yield* toChunks(Buffer.alloc(9 * MiB))
      t.strictSame(await destination.list(), [{ name: 'file', bytes: 3 }])
      throw failure
    }

    await destination.put('file', toChunks('old'))
    t.equal(await destination.put('file', failHalfway()).catch(error => error), failure)
    t.equal(String(await buffer(destination.get('file'))), 'old')
    t.strictSame(readdirSync(directory), ['file'])
    await destination.delete('file')
  })

  await t.test("a name can't reach outside the destination", async t => {
    for (const name of ['../file', 'a/b', '..', '']) {
      await t.rejects(destination.put(name, toChunks('')), { problem: 'invalid-settings' })
      await t.rejects(destination.delete(name), { problem: 'invalid-settings' })
    }
  })

  await t.test('a listing has more than one page of files, and none from other folders', async t => {
    const names = Array.from({ length: 1005 }, (_, index) => `file-${index}`)
    for (const folder of [join(directory, 'nested'), `${directory}-other`]) {
      mkdirSync(folder, { recursive: true })
      writeFileSync(join(folder, 'foreign'), '')
    }
    for (const name of names) writeFileSync(join(directory, name), '')

    t.strictSame((await destination.list()).map(({ name }) => name).sort(), names.sort())
  })
}

t.test('a directory', async t => {
  const root = t.testdir({ 'a-file': '' })
  const path = join(root, 'backups')
  const open = (path: string) => openDestination({ kind: 'directory', path })
  const destination = await open(path)
  await testDestination(t, destination, path)

  await t.test('only the owner can read backups', async t => {
    await destination.put('private', toChunks(''))
    t.strictSame([statSync(path).mode & 0o777, statSync(join(path, 'private')).mode & 0o777], [0o700, 0o600])
  })

  await t.test('a shop discards only its own incomplete files', async t => {
    for (const name of ['mine-1.0a.incomplete', 'mine-2', 'theirs-1.0a.incomplete']) writeFileSync(join(path, name), '')
    await destination.discardIncomplete('mine-')

    const names = readdirSync(path).filter(name => /^(?:mine|theirs)/.test(name))
    t.strictSame(names.sort(), ['mine-2', 'theirs-1.0a.incomplete'])
  })

  await t.test('a wrong path is explained', async t => {
    await t.rejects(checkDestination(await open(join(root, 'unmounted/backups'))), { message: /or mount its disk/ })
    await t.rejects(checkDestination(await open(join(root, 'a-file'))), { message: /a-file isn't a directory/ })
  })

  const skip = spawnSync('unshare', ['--map-root-user', '--mount', 'true']).status !== 0 && 'no mount namespaces'
  await t.test('a full disk is explained, and gets its space back', { skip }, async t => {
    const moduleUrl = new URL('../../src/destinations/directory-destination.ts', import.meta.url)
    const script = `
      import { readdirSync } from 'node:fs'
      import { DirectoryDestination } from '${moduleUrl}'

      const path = process.argv[1]
      const destination = new DirectoryDestination(path)
      await destination.put('large', [Buffer.alloc(${MiB})]).catch(error => console.log(error.message))
      console.log(readdirSync(path))`
    const command = 'mount -t tmpfs -o size=64k tmpfs "$0" && exec "$1" --input-type=module -e "$2" "$0"'

    const output = await run('unshare', [
      '--map-root-user',
      '--mount',
      'sh',
      '-c',
      command,
      path,
      process.execPath,
      script,
    ])
    t.match(output, /^the disk that holds \S+ is full; free some space.*\n\[\]\n$/)
  })
})

t.test('a bucket', { skip: s3SkipReason }, async t => {
  const server = await S3Server.start()
  t.teardown(() => server.stop())

  const open = (settings: S3Settings) => openDestination(parseS3Settings({ ...server.settings, ...settings }))
  const destination = await open({ prefix: 'my shop/nightly' })
  t.equal(destination.describe(), 's3://shop-backups/my shop/nightly')
  await testDestination(t, destination, join(server.bucketDirectory, 'my shop/nightly'))

  await t.test('wrong settings are explained', async t => {
    const cases: [S3Settings, problem: string, message: RegExp][] = [
      [{ accessKeyId: 'wrong' }, 'wrong-key', /doesn't know this access key ID/],
      [{ secretAccessKey: 'wrong' }, 'wrong-key', /rejected the secret access key/],
      [{ bucket: 'wrong' }, 'missing-bucket', /has no bucket named wrong/],
      [{ endpoint: server.endpoint.replace('http://', '') }, 'unreachable', /with HTTPS; check the endpoint/],
    ]

    for (const [settings, problem, message] of cases) {
      await t.rejects(checkDestination(await open(settings)), { problem, message })
    }
  })
})
