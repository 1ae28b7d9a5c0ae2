import { randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { getPriority } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { OrderClient } from '@bazaar/client'
import { type Alert, type BackupStatus, maxRecordBodyBytes, recordPaths } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { buyOneUnit } from '../support/buyers.ts'
import { S3Server, s3SkipReason } from '../support/s3-server.ts'
import { waitForStoredChanges } from '../support/stored-changes.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

// The tests run in order, and each continues with the shop of the one before.

const shop = new TestShop(t)
const backupDirectory = join(shop.directory, 'disk/backups')

// The tests count backups, so they run in a time zone where the nightly one is half a day away.
const hoursToAfternoon = ((15 - new Date().getUTCHours() + 35) % 24) - 11
const timeZone = `Etc/GMT${hoursToAfternoon > 0 ? '-' : '+'}${Math.abs(hoursToAfternoon)}`
Object.assign(shop.environment, { BAZAAR_REPLICAS: '1', BAZAAR_TIME_ZONE: timeZone })

const getStatus = async (): Promise<BackupStatus> => (await shop.request('GET', '/backups')).data
const listBackups = (directory: string) => readdirSync(directory).filter(name => !name.endsWith('.changes'))
const listAlerts = async (): Promise<Alert[]> => (await shop.request('GET', '/alerts')).data

function waitUntilIdle(): Promise<BackupStatus['destinations']> {
  return waitFor('the backups to finish', async () => {
    const destinations = (await getStatus())?.destinations
    return destinations?.every(({ isRunning }) => !isRunning) ? destinations : null
  })
}

/** Returns the ids of this shop's backup processes. */
function findWorkers(): number[] {
  const isWorker = (pid: string) => {
    try {
      const isInShop = readlinkSync(`/proc/${pid}/cwd`) === realpathSync(shop.dataDirectory)
      return isInShop && readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('backup-worker')
    } catch {
      return false
    }
  }

  return readdirSync('/proc').filter(isWorker).map(Number)
}

/** Only the process that sends changes keeps the normal priority. */
function isFullBackup(pid: number): boolean {
  try {
    return getPriority(pid) > getPriority()
  } catch {
    return false
  }
}

t.test('up rejects a --backup-to that cannot work', async t => {
  mkdirSync(shop.dataDirectory)
  symlinkSync(shop.dataDirectory, join(shop.directory, 'link'))

  const messagesByValue = {
    'link/backups': /must be outside the data directory/,
    [backupDirectory]: /doesn't exist; create it, or mount its disk/,
    'https://s3.example.com/shop': /must be a directory or a URL such as s3:/,
    's3://bucket/shop': /set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY/,
  }
  shop.environment.AWS_ACCESS_KEY_ID = ''
  for (const [value, stderr] of Object.entries(messagesByValue)) {
    assertShape(t, await shop.run('up', '--backup-to', value), { status: 2, stderr }, value)
  }
})

const otherDisk = '/dev/shm'
const hasOtherDisk = existsSync(otherDisk) && statSync(otherDisk).dev !== statSync(shop.directory).dev

t.test(
  "the status says when a backup is on the data's own disk, and an unmounted disk is an alert",
  { skip: !hasOtherDisk && 'needs a second file system' },
  async t => {
    const ownShop = new TestShop(t, { environment: shop.environment })
    const mountPoint = join(ownShop.directory, 'backups')
    const waitForBackup = () =>
      waitFor('the backup', async () => {
        const [destination] = (await ownShop.request('GET', '/backups')).data.destinations
        return !destination.isRunning && destination
      })

    await ownShop.up('--backup-to', mountPoint)
    assertShape(t, await waitForBackup(), { isOnDataDisk: true, lastError: null, backups: { length: 1 } })

    // Mounting takes root, so a link leads to the other disk.
    renameSync(mountPoint, `${mountPoint}-old`)
    symlinkSync(createTempDirectory({ parent: otherDisk }), mountPoint)
    await ownShop.request('POST', '/backups/run')
    t.hasStrict(await waitForBackup(), { isOnDataDisk: false, lastError: null })
    await waitForStoredChanges(ownShop, mountPoint)

    const hiddenFiles = readdirSync(`${mountPoint}-old`)
    renameSync(mountPoint, `${mountPoint}-disk`)
    renameSync(`${mountPoint}-old`, mountPoint)
    await buyOneUnit(ownShop.url)
    const status = await waitFor('the cause', async () => {
      const output = await ownShop.runOrThrow('status')
      return /s behind: \S+ was on another disk/.test(output) && output
    })
    t.match(status, /backup-failed: .* from now on, run: rm \S+backup-disk\.json$/m)
    t.strictSame(
      listBackups(mountPoint),
      hiddenFiles.filter(name => name.endsWith('.jsonl')),
    )

    renameSync(mountPoint, `${mountPoint}-old`)
    renameSync(`${mountPoint}-disk`, mountPoint)
    await waitFor('the alert to end', async () => /has every change/.test(await ownShop.runOrThrow('status')), 120_000)
  },
)

t.test('a shop backs up by itself', { skip: s3SkipReason }, async t => {
  const s3 = await S3Server.start()
  t.teardown(() => s3.stop())

  // While the proxy is stalled, a backup waits for the bucket for as long as a test needs.
  let isStalled = false
  const clients = []
  const stalledClients = []
  const proxy = createServer(client => {
    clients.push(client)
    if (isStalled) stalledClients.push(client.on('error', () => {}).resume())
    else pipeline(client, connect(Number(new URL(s3.endpoint).port), '127.0.0.1'), client, () => {})
  }).unref()
  await once(proxy.listen(0, '127.0.0.1'), 'listening')

  const endpoint = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`
  const bucket = { ...s3.settings, endpoint, prefix: 'shop' }
  const listBucket = () => listBackups(join(s3.bucketDirectory, 'shop'))
  shop.environment.AWS_ENDPOINT_URL_S3 = endpoint

  await t.test('--backup-to gets a backup at once, and no second one after a restart', async t => {
    mkdirSync(join(shop.directory, 'disk'))
    await shop.up('--backup-to', 'disk/backups')
    const [first] = await waitUntilIdle()
    assertShape(t, first, { source: 'option', location: /disk\/backups$/, lastError: null, lastSuccessAt: String })
    t.strictSame(listBackups(backupDirectory), [first?.backups[0]?.name])
    t.equal(new Date(first?.nextAt ?? '').toLocaleTimeString('en-GB', { timeZone }), '03:00:00')

    await shop.runOrThrow('kill', 'frontend-1')
    const [later] = await waitFor('the frontend to restart', () => waitUntilIdle().catch(() => null))
    t.strictSame({ ...later, lagSeconds: 0 }, { ...first, lagSeconds: 0 })
  })

  await t.test('a bucket is saved only if it works, and its secret is never shown', async t => {
    const save = (change: object) => shop.request('PUT', '/backups/destination', { ...bucket, ...change })
    t.hasStrict(await save({ secretAccessKey: 'wrong' }), {
      status: 400,
      error: { cause: 'credentials-rejected', field: 'secretAccessKey' },
    })
    t.hasStrict(await save({ endpoint: s3.endpoint }), { status: 400, error: { cause: 'private-address' } })
    t.hasStrict(await save({ path: '/tmp' }), { status: 400 })
    t.equal((await getStatus()).destinations.length, 1)

    await buyOneUnit(shop.url)
    const saved = await save({})
    t.hasStrict(saved.data.destinations[0], { source: 'admin', location: 's3://shop-backups/shop', isRunning: true })
    const [stored] = await waitUntilIdle()
    t.equal(stored?.isOnDataDisk, false)
    t.strictSame(listBucket(), [stored?.backups[0]?.name])

    const backup = readFileSync(join(s3.bucketDirectory, 'shop', ...listBucket()), 'utf8')
    for (const text of [saved.text, backup, shop.readLog('frontend-1')]) t.notOk(text.includes(s3.secretAccessKey))

    assertShape(t, await save({ secretAccessKey: undefined, accessKeyId: 'other' }), {
      error: { message: /is required/ },
    })
    t.hasStrict(await save({ secretAccessKey: undefined }), { status: 200 })
    await waitUntilIdle()
  })

  await t.test('after kill -9, no worker stays behind, and the backup is made again', async t => {
    // Changes that are being sent would get past the stall on their open connection.
    isStalled = true
    for (const client of clients) client.destroy()
    await shop.request('POST', '/backups/run')
    await waitFor('the backup and the changes to wait for the bucket', () => stalledClients.length >= 2)
    const workers = findWorkers()

    isStalled = false
    await shop.runOrThrow('kill', 'frontend-1')
    await waitFor('the workers to end', () => !findWorkers().some(pid => workers.includes(pid)))
    const destinations = await waitFor('the frontend to restart', () => waitUntilIdle().catch(() => null))
    t.hasStrict(destinations, [{ lastError: null }, { lastError: null }])
    t.equal(listBucket().length, 3)
  })

  await t.test('a failure raises an alert until a backup succeeds, and spares the other destination', async t => {
    renameSync(join(shop.directory, 'disk'), join(shop.directory, 'unmounted'))
    await shop.request('POST', '/backups/run')
    t.hasStrict(await waitUntilIdle(), [{ lastError: null }, { lastError: { cause: 'not-writable' } }])
    assertShape(t, await listAlerts(), [{ kind: 'backup-failed', message: /failed: .* create it, or mount its disk/ }])
    t.notMatch(await shop.runOrThrow('status'), /disk\/backups has every change/)

    renameSync(join(shop.directory, 'unmounted'), join(shop.directory, 'disk'))
    await shop.request('POST', '/backups/run')
    await waitUntilIdle()
    t.strictSame(await listAlerts(), [])
  })

  await t.test('a download can be restored, and one that fails midway breaks the connection', async t => {
    // This is more than the sockets can buffer, so the backup waits for its reader.
    const replica = new OrderClient(socketPath(shop.dataDirectory, 'order-1'))
    for (let image = 10; image < 18; image++) {
      await replica.records.write(randomUUID(), [
        { path: recordPaths.images + image, body: randomBytes(maxRecordBodyBytes) },
      ])
    }
    await replica.close()

    const headers = { authorization: `Bearer ${shop.adminToken}` }
    const download = () => fetch(`${shop.url}/backup`, { headers })

    const failing = await download()
    t.equal((await shop.request('GET', '/backup')).status, 429)
    t.ok(await buyOneUnit(shop.url), 'the shop keeps selling')
    for (const worker of findWorkers()) process.kill(worker, 'SIGKILL')
    await t.rejects(failing.arrayBuffer())

    const abandoned = await download()
    await abandoned.body?.cancel()
    await waitFor('the worker to end', () => !findWorkers().some(isFullBackup))

    const complete = await download()
    t.match(complete.headers.get('content-disposition'), /^attachment; filename="bazaar-\w+\.jsonl"$/)
    writeFileSync(join(shop.directory, 'download.jsonl'), Buffer.from(await complete.arrayBuffer()))
    t.match(await shop.runOrThrow('restore', 'download.jsonl', '--data', 'restored'), /restored 2 orders/)
  })

  await t.test('a restored shop waits to be confirmed, and then continues the series', async t => {
    await shop.runOrThrow('down')
    shop.dataDirectory = join(shop.directory, 'restored')
    await shop.up()
    const before = listBucket()

    t.hasStrict(await getStatus(), { isPaused: true, destinations: [{ isRunning: false, nextAt: null }] })
    t.hasStrict(await shop.request('POST', '/backups/run'), { status: 409 })
    t.hasStrict(await shop.request('PUT', '/backups/destination', bucket), { status: 409 })

    // The restored shop has a new owner's token.
    await shop.request('PUT', '/store', { oldIsGone: true })
    t.hasStrict(await waitUntilIdle(), [{ lastError: { cause: 'credentials-locked' } }])
    t.strictSame(listBucket(), before)

    await shop.request('PUT', '/backups/destination', bucket)
    const [stored] = await waitUntilIdle()
    t.equal(stored?.lastError, null)
    // The bucket has had five backups and the directory three, all numbered in one series.
    t.match(stored?.backups[0]?.name, `${before[0]?.slice(0, 'bazaar-'.length + 12)}-000009-`)

    t.strictSame((await shop.request('DELETE', '/backups/destination')).data.destinations, [])
    t.equal(listBucket().length, stored?.backups.length)
  })
})
