import { recordPaths } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { SecretVault } from '../../src/records/secret-vault.ts'
import { FakeRecords } from '../fixtures/fake-records.ts'

const [oldToken, newToken] = ['old'.repeat(10), 'new'.repeat(10)]
const path = recordPaths.storeSecrets
const unlocked = { isLocked: false, data: 'sk_test_secret' }

function startServer(records: FakeRecords, token: string, dataDirectory = createTempDirectory()) {
  const owner = { token }
  const vault = new SecretVault({ records, dataDirectory, getOwnerToken: () => owner.token })
  return { vault, owner, dataDirectory }
}

async function createShop(token = oldToken) {
  const records = new FakeRecords()
  const server = startServer(records, token)
  await records.write([
    { path: recordPaths.location, value: 'cluster' },
    await server.vault.encrypt(path, unlocked.data),
  ])
  return { records, ...server }
}

t.test("a second server needs only the owner's token", async t => {
  const { records, vault } = await createShop()
  t.notOk([...records.bodies.values()].some(bytes => bytes.includes(unlocked.data)))
  t.equal(await vault.read('secret/missing'), null)

  const second = startServer(records, newToken)
  t.hasStrict(await second.vault.read(path), { isLocked: true })
  second.owner.token = oldToken
  t.hasStrict(await second.vault.read(path), unlocked)
})

t.test("a secret can't be read under another path", async t => {
  const { records, vault } = await createShop()
  await records.write([{ path: 'secret/other', body: records.bodies.get(path) }])
  t.hasStrict(await vault.read('secret/other'), { isLocked: true })
})

t.test('after a renewal, the new token unlocks the secrets, and old keys unlock nothing new', async t => {
  const { records, dataDirectory } = await createShop()
  const formerServer = startServer(records, oldToken)
  await formerServer.vault.read(path)

  const { vault } = startServer(records, newToken, dataDirectory)
  await vault.rewrapKeys()
  t.hasStrict(await startServer(records, newToken).vault.read(path), unlocked)
  t.hasStrict(await startServer(records, oldToken).vault.read(path), { isLocked: true })

  const { index } = records
  await Promise.all([vault.rewrapKeys(), formerServer.vault.rewrapKeys()])
  t.equal(records.index, index, "a server with the old token doesn't undo the renewal")

  await records.write([await vault.encrypt(path, 'newer')])
  t.hasStrict(await formerServer.vault.read(path), { isLocked: true })
})

t.test("a lost server's key survives a renewal, even if nobody had read its secrets", async t => {
  const { records } = await createShop()
  const survivor = startServer(records, oldToken)
  await survivor.vault.rewrapKeys()

  survivor.owner.token = newToken
  await survivor.vault.rewrapKeys()
  t.hasStrict(await startServer(records, newToken).vault.read(path), unlocked)
})

t.test('a key that is wrapped with a short token is marked to stay out of backups', async t => {
  const { records } = await createShop('short')
  assertShape(t, records.list(recordPaths.secretKeys), [{ value: '{"isBackedUp":false}' }])
})

t.test("leftover keys don't write the first record", async t => {
  const { dataDirectory } = await createShop()
  const records = new FakeRecords()
  await startServer(records, oldToken, dataDirectory).vault.rewrapKeys()
  t.ok(records.isEmpty)
})

t.test('a renewal is reported until that succeeds, and then no more', async t => {
  const { vault, owner } = await createShop()
  let calls = 0
  vault.onTokenRenewed = async () => {
    if (++calls === 1) throw new Error('no leader')
  }

  await vault.rewrapKeys()
  owner.token = newToken
  await t.rejects(vault.rewrapKeys(), /no leader/)
  await vault.rewrapKeys()
  await vault.rewrapKeys()
  t.equal(calls, 2)
})

t.test("the store's, the bucket's, and a webhook's secrets count as locked, but a session doesn't", async t => {
  const findings = []
  for (const path of ['secret/store', 'secret/backup-bucket', 'secret/webhook/1', 'secret/session/1']) {
    const records = new FakeRecords()
    const [own, other] = [oldToken, newToken].map(token => startServer(records, token).vault)
    await records.write([await own.encrypt(path, 'first')])
    t.equal(await own.hasLockedSecrets(), false)

    await records.write([await other.encrypt(path, 'second')])
    findings.push(await own.hasLockedSecrets())
  }

  t.strictSame(findings, [true, true, true, false])
})

t.test('a server that has checked its secrets has also passed them on to a new token', async t => {
  const { records, dataDirectory } = await createShop()
  await startServer(records, newToken, dataDirectory).vault.hasLockedSecrets()
  t.hasStrict(await startServer(records, newToken).vault.read(path), unlocked)
})
