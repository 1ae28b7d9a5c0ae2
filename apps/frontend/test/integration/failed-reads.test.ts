import fs from 'node:fs'
import { createServer } from 'node:https'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { addToken, localFilePath, removeToken, updateLocalWebhooks } from '@bazaar/data-directory'
import t from 'tap'
import { createSelfSignedCertificate, opensslSkipReason } from '../../../../test/support/certificate.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import { AccessControl } from '../../src/auth/access-control.ts'
import { watchCredentials } from '../../src/auth/credential-loader.ts'
import { BackupTracker } from '../../src/cluster/backup-tracker.ts'
import { LegacyStoreFiles } from '../../src/features/online-store/legacy/store-files.ts'
import { WebhookSender } from '../../src/features/webhooks/sender.ts'
import { watchCertificate } from '../../src/http/certificate.ts'

/** The reads of a path fail while it's in this set. Unlike a change of permissions, that leaves the file untouched. */
const unreadable = new Set<string>()

function withFailures<Read extends (...args: never[]) => unknown>(read: Read): Read {
  return new Proxy(read, {
    apply(target, self, args) {
      if (unreadable.has(args[0])) throw Object.assign(new Error('EIO'), { code: 'EIO', syscall: 'open' })
      return Reflect.apply(target, self, args)
    },
  })
}

fs.readFileSync = withFailures(fs.readFileSync)
fs.promises.readFile = withFailures(fs.promises.readFile)
syncBuiltinESMExports()

t.test('a removed token ends although its reload fails, and the failure is logged once', async t => {
  const dataDirectory = createTempDirectory()
  const request = { headers: { authorization: `Bearer ${await addToken(dataDirectory, 'packing', ['orders'])}` } }
  const access = new AccessControl('owner', () => false)
  const warnings: string[] = []
  await watchCredentials({ access, dataDirectory, ownerToken: 'owner', warn: text => warnings.push(text) })

  unreadable.add(localFilePath(dataDirectory, 'sessions'))
  await removeToken(dataDirectory, 'packing')
  await waitFor('the failure', () => warnings.length > 0)
  await access.reload()
  t.ok(access.isAuthenticated(request))

  unreadable.clear()
  await waitFor('the token to end', () => !access.isAuthenticated(request))
  t.equal(warnings.length, 1)
})

t.test('webhooks are loaded although the first read fails', async t => {
  const dataDirectory = createTempDirectory()
  const hook = { id: 'a', edition: 'a', url: 'http://127.0.0.1:1/', after: 0, stuck: { isStopped: true } }
  await updateLocalWebhooks(dataDirectory, ({ webhooks }) => webhooks.push(hook as never))

  unreadable.add(localFilePath(dataDirectory, 'webhooks'))
  const shutdown = new AbortController()
  const sender = new WebhookSender({ dataDirectory, warn: () => unreadable.clear() } as never)
  const running = sender.run(shutdown.signal)
  await waitFor('the webhook', () => sender.failingCount === 1)
  t.equal(unreadable.size, 0, 'a read has failed')

  shutdown.abort()
  await running
})

t.test('a renewed certificate is served although the first read fails', { skip: opensslSkipReason }, async t => {
  const directory = createTempDirectory()
  const files = createSelfSignedCertificate(directory, 'old')
  const hooks = new Map<string, () => Promise<void>>()
  const app = { server: createServer(), log: { warn() {} }, addHook: hooks.set.bind(hooks) }
  const state = watchCertificate(app as never, files, directory)
  const { fingerprint } = state.current
  t.teardown(() => hooks.get('onClose')?.())

  const renewed = createSelfSignedCertificate(createTempDirectory(), 'new')
  for (const name of ['cert', 'key'] as const) fs.copyFileSync(renewed[name], files[name])
  unreadable.add(files.cert)
  await hooks.get('onReady')?.()
  t.match(state.reloadError, /EIO/)

  unreadable.clear()
  await waitFor('the reload', () => state.reloadError === null)
  t.not(state.current.fingerprint, fingerprint)
})

/** A link to itself makes `stat` fail, even for root. */
function replaceWithLoop(path: string): void {
  fs.rmSync(path, { force: true })
  fs.symlinkSync(path, path)
}

t.test("an older release's store or images that can't be read don't count as missing", async t => {
  for (const path of ['store', 'store/pictures']) {
    const directory = createTempDirectory()
    fs.mkdirSync(join(directory, path, '..'), { recursive: true })
    replaceWithLoop(join(directory, path))
    await t.rejects(LegacyStoreFiles.read(directory, ''), { code: 'ELOOP' })
  }
})

t.test("a backup whose time can't be read doesn't count as missing", async t => {
  const deps = { dataDirectory: createTempDirectory(), records: new Map() as never }
  const tracker = new BackupTracker(deps)
  await tracker.record()
  const time = tracker.getLastBackupTime(Date.now())

  replaceWithLoop(localFilePath(deps.dataDirectory, 'lastBackup'))
  t.equal(tracker.getLastBackupTime(Date.now()), time)
  t.throws(() => new BackupTracker(deps).getLastBackupTime(Date.now()), { code: 'ELOOP' })
})
