import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Alert, BackupStatus } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { S3Server, s3SkipReason } from '../support/s3-server.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

async function restart(shop: TestShop, ...args: string[]): Promise<void> {
  await shop.runOrThrow('down')
  await shop.up(...args)
}

function waitUntilIdle(shop: TestShop): Promise<BackupStatus['destinations']> {
  return waitFor('the backups to finish', async () => {
    const { destinations }: BackupStatus = await shop.requestOrThrow('GET', '/backups')
    return destinations.every(({ isRunning }) => !isRunning) ? destinations : null
  })
}

function waitForFailure(shop: TestShop): Promise<Alert> {
  return waitFor('the alert', async () => {
    const alerts: Alert[] = await shop.requestOrThrow('GET', '/alerts')
    return alerts.find(({ kind }) => kind === 'backup-failed')
  })
}

t.test('a directory is remembered until --backup-to off, and its problems never stop the shop', async t => {
  const shop = new TestShop(t, { environment: { BAZAAR_REPLICAS: '1' } })
  mkdirSync(join(shop.directory, 'disk'))
  await shop.up('--backup-to', 'disk/backups')
  await waitUntilIdle(shop)

  await restart(shop)
  assertShape(t, await waitUntilIdle(shop), [{ source: 'option', location: /disk\/backups$/, lastError: null }])

  renameSync(join(shop.directory, 'disk'), join(shop.directory, 'unmounted'))
  await restart(shop)
  t.equal((await waitForFailure(shop)).cause, 'not-writable')

  writeFileSync(join(shop.dataDirectory, 'backup-to.json'), '{')
  await restart(shop)
  t.match((await waitForFailure(shop)).message, /backup-to\.json cannot be read/)

  for (const args of [['--backup-to', 'off'], []]) {
    await restart(shop, ...args)
    t.strictSame(await waitUntilIdle(shop), [])
    t.strictSame(await shop.listAlertsExceptMissingBackup(), [])
  }
})

t.test('a bucket is remembered with its endpoint and region, but not its key', { skip: s3SkipReason }, async t => {
  const s3 = await S3Server.start()
  t.teardown(() => s3.stop())
  const { endpoint, region, bucket, accessKeyId, secretAccessKey } = s3.settings
  const backupTo = `s3://${bucket}/shop`
  const countBackups = () =>
    readdirSync(join(s3.bucketDirectory, 'shop')).filter(name => name.endsWith('.jsonl')).length

  const key = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey }
  const environment = { BAZAAR_REPLICAS: '1', AWS_ENDPOINT_URL_S3: endpoint, AWS_REGION: region, ...key }
  const shop = new TestShop(t, { environment })
  await shop.up('--backup-to', backupTo)
  await waitUntilIdle(shop)
  const saved = readFileSync(join(shop.dataDirectory, 'backup-to.json'), 'utf8')
  t.strictSame(JSON.parse(saved), { backupTo, endpoint, region })

  // Nothing listens on port 1, so a backup succeeds only with the remembered endpoint.
  Object.assign(shop.environment, { AWS_ENDPOINT_URL_S3: 'http://127.0.0.1:1', AWS_SECRET_ACCESS_KEY: '' })
  await restart(shop)
  t.match((await waitForFailure(shop)).message, /access key is missing; set AWS_ACCESS_KEY_ID/)

  Object.assign(shop.environment, key)
  const countBefore = countBackups()
  await restart(shop)
  await shop.requestOrThrow('POST', '/backups/run')
  t.hasStrict(await waitUntilIdle(shop), [{ location: backupTo, lastError: null }])
  t.ok(countBackups() > countBefore)
})
