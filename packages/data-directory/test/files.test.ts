import { once } from 'node:events'
import { readdirSync, readFileSync, statSync, symlinkSync, utimesSync, watch, writeFileSync } from 'node:fs'
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { maxTokens, ownerTokenName } from '@bazaar/contract'
import t from 'tap'
import { SyncTracker } from '../../../test/support/sync-tracker.ts'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { waitFor } from '../../../test/support/wait.ts'
import { maxQueuedUpdates } from '../src/files.ts'
import {
  addToken,
  clearOrderAccessRequest,
  clearTokenChanges,
  decrypt,
  decryptWithToken,
  encrypt,
  encryptWithToken,
  generateEncryptionKey,
  getTokenByName,
  getTokenId,
  hashBody,
  hashToken,
  hashWebhookUrl,
  pathExists,
  readJsonFile,
  readLocalWebhooks,
  readOrderAccess,
  readOrderAccessRequest,
  readReplaceableJsonFile,
  readSavedLocation,
  readSecretKeys,
  readTokenChanges,
  readTokens,
  removeToken,
  replaceTokens,
  rotateToken,
  saveLocation,
  saveOrderAccessRequest,
  unconfirmedLocation,
  updateJsonFile,
  updateLocalWebhooks,
  writeFileAtomic,
  writeSecretKeys,
} from '../src/index.ts'

const saversByFile: Record<string, (directory: string) => Promise<unknown>> = {
  'tokens.json': directory => addToken(directory, 'till', []),
  'location.json': directory => saveLocation(directory, 'here'),
  'secret-keys.json': directory => writeSecretKeys(directory, { currentKeyId: null, keys: {} }),
  'orders-request.json': directory => saveOrderAccessRequest(directory, { access: 'token', reason: 'changed' }),
  'hooks-state.json': directory => updateLocalWebhooks(directory, ({ removals }) => removals.push({ id: 'a' })),
}

t.test('a saved file is synced before its rename, its directory after, and only its owner can read it', async t => {
  for (const [name, save] of Object.entries(saversByFile)) {
    const disk = new SyncTracker()
    await save(disk.root)
    t.strictSame(disk.findRisks(), [], name)
    t.equal(statSync(join(disk.root, name)).mode & 0o777, 0o600, name)
  }
})

t.test('an atomic write follows no link, and leaves no temporary file if it fails', async t => {
  const directory = t.testdir({ other: 'kept', occupied: {} })
  symlinkSync(join(directory, 'other'), join(directory, 'file.new'))
  await writeFileAtomic(join(directory, 'file'), 'new')
  t.equal(readFileSync(join(directory, 'other'), 'utf8'), 'kept')

  await t.rejects(writeFileAtomic(join(directory, 'occupied'), 'new'), { code: 'EISDIR' })
  t.strictSame(readdirSync(directory).sort(), ['file', 'occupied', 'other'])
})

t.test("a damaged JSON file isn't taken for a missing one, and isn't quoted", async t => {
  const directory = t.testdir({ damaged: 'secret' })
  t.equal(await readJsonFile(join(directory, 'missing'), 'fallback'), 'fallback')
  await t.rejects(readJsonFile(join(directory, 'damaged'), null), { message: /: it is not valid JSON$/ })
  await t.rejects(readJsonFile(directory, null), /EISDIR/)
})

t.test('concurrent changes of tokens are all kept, until each has reached the records', async t => {
  const directory = createTempDirectory()
  await Promise.all(['a', 'b', 'c'].map(name => addToken(directory, name, [])))
  const shared = await readTokenChanges(directory)
  t.equal(shared.length, 3)

  await removeToken(directory, 'B')
  await clearTokenChanges(directory, shared)
  t.strictSame((await readTokens(directory)).map(({ name }) => name).sort(), ['a', 'c'])
  t.strictSame(
    (await readTokenChanges(directory)).map(({ type, token }) => [type, token.name]),
    [['remove', 'b']],
  )
  await t.rejects(removeToken(directory, 'b'), { reason: 'TOKEN_NOT_FOUND' })
  t.strictSame(readdirSync(directory).sort(), ['token-changes.json', 'tokens.json'], 'the lock is released')
})

t.test('tokens have valid, unique names and a limit, but can always be removed', async t => {
  const tokens = Array.from({ length: maxTokens - 1 }, (_, index) => ({ name: `till-${index}` }))
  const directory = t.testdir({ 'tokens.json': JSON.stringify({ tokens }) })
  const add = async (name: string) => addToken(directory, name, [])
  await t.rejects(add('two words'), /name must be up to/)
  for (const name of ['TILL-1', ownerTokenName.toUpperCase()]) await t.rejects(add(name), /must be unique/)
  await add('last')
  await t.rejects(add('extra'), /at most/)

  writeFileSync(join(directory, 'token-changes.json'), JSON.stringify(Array(2 * maxTokens).fill({})))
  await t.rejects(rotateToken(directory, 'last'), /waiting to be saved/)
  await t.resolves(removeToken(directory, 'last'))
})

t.test('a rotated token keeps its id, and its old secret only for the grace period', async t => {
  t.capture(Date, 'now', () => 1000)
  const directory = createTempDirectory()
  const first = hashToken(await addToken(directory, 'till', []))
  const second = hashToken(await rotateToken(directory, 'till', 60))
  t.hasStrict(await getTokenByName(directory, 'till'), { digest: second, old: { digest: first, until: 61_000 } })

  await rotateToken(directory, 'till')
  const token = await getTokenByName(directory, 'till')
  t.strictSame([token.old, getTokenId(token)], [undefined, first])
  t.hasStrict((await readTokenChanges(directory)).at(-1), { type: 'renew', previousDigest: second })
})

t.test('an unrecognized order setting closes the shop, and a newer request is not cleared', async t => {
  t.equal(readOrderAccess(t.testdir({ 'orders-setting': 'open\n' })), 'open')
  t.equal(readOrderAccess(t.testdir({ 'orders-setting': '' })), 'token')

  const directory = createTempDirectory()
  const request = { access: 'token', reason: 'changed' } as const
  await saveOrderAccessRequest(directory, request)
  await clearOrderAccessRequest(directory, { ...request, access: 'open' })
  await clearOrderAccessRequest(directory, { ...request, reason: 'repeated' })
  t.strictSame(await readOrderAccessRequest(directory), request)
  await clearOrderAccessRequest(directory, request)
  t.equal(await readOrderAccessRequest(directory), null)
})

t.test("a removed webhook stays removed after a crash, and a password doesn't make it another one", async t => {
  const directory = t.testdir({
    'hooks.json': JSON.stringify([{ id: 'removed' }, { edition: 'older' }]),
    'hooks-state.json': JSON.stringify({ removals: [{ id: 'removed' }] }),
  })
  t.strictSame((await readLocalWebhooks(directory)).webhooks, [{ id: 'older', edition: 'older' }])
  t.equal(hashWebhookUrl('https://a:b@example.com/'), hashWebhookUrl('https://example.com/'))
})

t.test('a secret decrypts only if it is intact, with its own key and context', async t => {
  const key = generateEncryptionKey()
  const secret = Buffer.from('secret')
  const encrypted = encrypt(key, secret, 'a')
  t.strictSame(decrypt(key, encrypted, 'a'), secret)
  t.notSame(encrypt(key, secret, 'a'), encrypted, 'each encryption has its own nonce')
  t.equal(decrypt(key, encrypted, 'b'), null)
  t.equal(decrypt(generateEncryptionKey(), encrypted, 'a'), null)
  t.equal(decrypt(key, encrypted.subarray(0, -1), 'a'), null)
})

t.test('a failed read never counts as a missing file, and only a replaceable file may be damaged', async t => {
  const directory = t.testdir({ 'location.json': '{', 'secret-keys.json': '{', 'tokens.json': '{', unreadable: {} })
  t.equal(await readReplaceableJsonFile(join(directory, 'tokens.json'), 'fallback'), 'fallback')
  t.equal(await readSavedLocation(directory), unconfirmedLocation)
  await t.rejects(readSecretKeys(directory), /not valid JSON/)
  await t.rejects(addToken(directory, 'till', []), /not valid JSON/)

  const unreadable = join(directory, 'unreadable')
  t.equal(await readSavedLocation(unreadable), null)
  for (const name of ['location.json', 'orders-setting']) symlinkSync(name, join(unreadable, name))
  await t.rejects(readSavedLocation(unreadable), /ELOOP/)
  await t.rejects(readReplaceableJsonFile(unreadable, null), /EISDIR/)
  t.throws(() => readOrderAccess(unreadable), { code: 'ELOOP' })
  t.equal(pathExists(join(directory, 'tokens.json/below')), false)
})

t.test('a lock is broken only after it has stayed the same for 5 s, and a failed edit saves nothing', async t => {
  const directory = t.testdir({ 'file.tmp': '' })
  const path = join(directory, 'file')
  const read = async () => ({})
  let nowMs = 0
  let editedAtMs = 0

  // Time passes whenever the lock is checked. Another process takes the lock over after 3 s.
  const { now } = performance
  performance.now = () => {
    nowMs += 500
    if (nowMs === 3000) utimesSync(`${path}.tmp`, 1, 1)
    return nowMs
  }
  await updateJsonFile(path, read, () => {
    editedAtMs = nowMs
  }).finally(() => Object.assign(performance, { now }))
  t.ok(editedAtMs > 8000 && editedAtMs < 10_000, `${editedAtMs} ms`)

  const failMidway = (data: object) => {
    Object.assign(data, { half: true })
    throw new Error('invalid')
  }
  await t.rejects(updateJsonFile(path, read, failMidway), /invalid/)
  t.strictSame([readdirSync(directory), readFileSync(path, 'utf8')], [['file'], '{}\n'])
  await t.rejects(
    updateJsonFile(join(directory, 'missing/file'), read, () => {}),
    { code: 'ENOENT' },
  )
})

t.test('a slow update keeps its lock, against its own process and against others', async t => {
  const path = join(createTempDirectory(), 'file')
  const append = (name: string, pause?: Promise<void>) =>
    updateJsonFile(
      path,
      () => readJsonFile<string[]>(path, []),
      async names => {
        await pause
        names.push(name)
      },
    )
  const slowDisk = Promise.withResolvers<void>()
  const first = append('first', slowDisk.promise)
  const { mtimeMs } = await waitFor('the lock', () => statSync(`${path}.tmp`, { throwIfNoEntry: false }))

  // Every look at the lock finds that a minute has passed.
  let nowMs = 0
  const { now } = performance
  performance.now = () => (nowMs += 60_000)
  t.teardown(() => Object.assign(performance, { now }))
  const second = append('second')

  const watcher = watch(`${path}.tmp`)
  await once(watcher, 'change').finally(() => watcher.close())
  t.not(statSync(`${path}.tmp`).mtimeMs, mtimeMs, 'other processes see that the lock is in use')

  slowDisk.resolve()
  await Promise.all([first, second])
  t.strictSame(await readJsonFile(path, []), ['first', 'second'])
})

t.test('the updates that wait for one file are limited', async t => {
  const path = join(createTempDirectory(), 'missing/file')
  const update = () =>
    updateJsonFile(
      path,
      async () => ({}),
      () => {},
    )
  const waiting = Promise.allSettled(Array.from({ length: maxQueuedUpdates }, update))
  await t.rejects(update(), { reason: 'OVERLOADED' })

  await waiting
  await t.rejects(update(), { code: 'ENOENT' })
})

t.test('a token is stored as a hash with its permissions, and a merge is no change of its own', async t => {
  const directory = createTempDirectory()
  const token = await addToken(directory, 'ada', ['orders', 'orders'] as never, true)
  const [stored] = await readTokens(directory)
  t.strictSame(stored, { name: 'ada', may: ['orders'], digest: hashToken(token), since: stored?.since, isPerson: true })
  t.match(token, /^[\w-]{32}$/)

  await replaceTokens(directory, (tokens, changes) => [{ ...tokens[0], name: `after ${changes[0]?.type}` } as never])
  t.strictSame(
    (await readTokens(directory)).map(({ name }) => name),
    ['after add'],
  )
  const changes = await readTokenChanges(directory)
  t.equal(changes.length, 1)

  await clearTokenChanges(directory, changes)
  t.strictSame(await readTokenChanges(directory), [])
})

t.test('hashes keep their stored format, and each encryption with a token has its own salt', async t => {
  t.equal(hashBody(Buffer.from('abc')), 'ungWv48Bz-pBQUDeXa4iIw')
  t.equal(hashToken('abc'), 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad')

  const encryptSecret = () => encryptWithToken('token', Buffer.from('secret'), 'a')
  const [first, second] = await Promise.all([encryptSecret(), encryptSecret()])
  t.notSame(first.subarray(0, 16), second.subarray(0, 16))
  t.equal(await decryptWithToken('token', first, 'b'), null)

  const stored = Buffer.from('9VqCoZ1NsbvhGXE11Phh5V6QPCc4vUh+dS0KUrb3xkEVxzhyg3eomiNrjJ2C2tYNiT8=', 'base64')
  t.equal(String(await decryptWithToken('token', stored, 'a')), 'secret')
})

t.test('the error for a full disk names the file', async t => {
  const directory = createTempDirectory()
  const error = Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC', syscall: 'write' })
  const writes = t.capture(fs, 'writeFile', () => Promise.reject(error))
  syncBuiltinESMExports()

  await t.rejects(writeFileAtomic(join(directory, 'tokens.json'), '{}'), {
    message: `ENOSPC: no space left on device, write ${directory}/tokens.json.new`,
    code: 'ENOSPC',
    syscall: 'write',
  })
  writes.restore()
  syncBuiltinESMExports()
})
