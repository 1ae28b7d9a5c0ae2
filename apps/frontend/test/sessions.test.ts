import { addToken, hashToken, removeToken, rotateToken } from '@bazaar/data-directory'
import t, { type Test } from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { AccessControl, type SharedAccess } from '../src/auth/access-control.ts'
import { watchCredentials } from '../src/auth/credential-loader.ts'
import { pruneSessions, SessionStore, type StoredSession } from '../src/auth/session-store.ts'

const dayMs = 24 * 60 * 60 * 1000

/** Signs in with a link for a new token, on a clock that stands still. */
async function signIn(t: Test) {
  const time = { now: Date.now() }
  t.intercept(Date, 'now', { value: () => time.now })

  const dataDirectory = createTempDirectory()
  const token = await addToken(dataDirectory, 'packing', ['orders'])
  const store = new SessionStore(dataDirectory)
  const invite = () => store.createInvitation({ of: hashToken(token), name: 'packing', until: time.now + dayMs })
  const code = await invite()
  const session = await store.redeemInvitation(code, 'key')

  const access = new AccessControl('owner')
  await watchCredentials({ access, dataDirectory, ownerToken: 'owner', warn: () => {} })
  const isValid = (secret: string) => access.isAuthenticated({ headers: { authorization: `Bearer ${secret}` } })
  return { time, dataDirectory, token, store, invite, code, session, access, isValid }
}

t.test("a session doesn't outlive the grace period of its rotated token", async t => {
  const { time, dataDirectory, token, session, access, isValid } = await signIn(t)
  const renewed = await rotateToken(dataDirectory, 'packing', 60)
  await access.reload()

  time.now += 60_000
  t.strictSame([token, session, renewed].map(isValid), [true, true, true])
  time.now++
  t.strictSame([token, session, renewed].map(isValid), [false, false, true])
})

t.test("signing out ends only that session, and retrying its link doesn't bring it back", async t => {
  const { store, invite, code, session, access, isValid } = await signIn(t)
  const other = await store.redeemInvitation(await invite(), 'key')
  t.equal(await store.redeemInvitation(code, 'key'), session)
  await t.rejects(store.redeemInvitation(code, 'another key'), { reason: 'UNAUTHORIZED' })

  const signOut = () => store.revoke(({ digest }) => digest === hashToken(session))
  await store.update(file => delete file.hasChanged)
  t.strictSame([await signOut(), await signOut()], [1, 0])
  t.ok((await store.read()).hasChanged, 'the other servers will be told')
  await access.reload()
  t.strictSame([session, other].map(isValid), [false, true])
  await t.rejects(store.redeemInvitation(code, 'key'), { reason: 'UNAUTHORIZED' })
})

t.test('a link stops working when it expires', async t => {
  const { time, store, invite } = await signIn(t)
  const code = await invite()
  time.now += dayMs
  await t.rejects(store.redeemInvitation(code, 'key'), { reason: 'UNAUTHORIZED' })
})

t.test("until the records are loaded, orders need a token, and an unknown token's sessions aren't ended", async t => {
  const { time, dataDirectory, store, access } = await signIn(t)
  const shared = { isLoaded: false, ordersRequireToken: false, merge: (credentials: unknown) => credentials }
  access.connectRecords(shared as SharedAccess)
  await store.update(({ sessions }) => sessions.push({ ...createSession('remote'), isFromOtherServer: true }))
  await removeToken(dataDirectory, 'packing')
  const reloadEndTimes = async () => {
    await access.reload()
    return (await store.read()).sessions.map(({ endedAt }) => endedAt)
  }

  t.equal(access.ordersRequireToken, true)
  t.strictSame(await reloadEndTimes(), [undefined, undefined])

  shared.isLoaded = true
  t.equal(access.ordersRequireToken, false)
  t.strictSame(await reloadEndTimes(), [time.now, undefined], 'each server ends its own sessions')
})

t.test('an online store, or a setting from another server, makes orders need a token', async t => {
  const withStore = new AccessControl('owner')
  withStore.hasOnlineStore = () => true
  t.equal(withStore.ordersRequireToken, true)

  const clustered = new AccessControl('owner')
  clustered.connectRecords({ isLoaded: true, ordersRequireToken: true } as SharedAccess)
  t.equal(clustered.ordersRequireToken, true)
})

t.test('ended sessions are kept for 30 days, and are the first to go when there are too many', async t => {
  const prune = (sessions: StoredSession[]) => {
    const file = { sessions, invitations: [] }
    pruneSessions(file, 30 * dayMs)
    return file.sessions.map(({ id }) => id)
  }
  const ids = Array.from({ length: 1001 }, (_, index) => String(index))

  t.strictSame(prune([createSession('old', 0), createSession('recent', 1)]), ['recent'])
  t.equal(prune([...ids.map(id => createSession(id)), createSession('ended', 1)]).join(), ids.slice(1).join())
})

function createSession(id: string, endedAt?: number): StoredSession {
  return { id, digest: id, of: 'unknown', name: null, since: 0, endedAt }
}
