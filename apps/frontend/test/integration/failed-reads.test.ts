import fs from 'node:fs'
import { createServer } from 'node:https'
import { addToken, localFilePath, removeToken } from '@bazaar/data-directory'
import t from 'tap'
import { createSelfSignedCertificate, opensslSkipReason } from '../../../../test/support/certificate.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import { AccessControl } from '../../src/auth/access-control.ts'
import { watchCredentials } from '../../src/auth/credential-loader.ts'
import { BackupTracker } from '../../src/cluster/backup-tracker.ts'
import { watchCertificate } from '../../src/http/certificate.ts'
import { replaceWithLoop, unreadable } from '../fixtures/failed-reads.ts'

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

t.test("a backup whose time can't be read doesn't count as missing", async t => {
  const deps = { dataDirectory: createTempDirectory(), records: new Map() as never }
  const tracker = new BackupTracker(deps)
  await tracker.record()
  const time = tracker.getLastBackupTime(Date.now())

  replaceWithLoop(localFilePath(deps.dataDirectory, 'lastBackup'))
  t.equal(tracker.getLastBackupTime(Date.now()), time)
  t.throws(() => new BackupTracker(deps).getLastBackupTime(Date.now()), { code: 'ELOOP' })
})
