import { hash } from 'node:crypto'
import { recordPaths } from '@bazaar/contract'
import { type Invitation, pruneSessions, type SessionFile, type StoredSession } from './session-store.ts'

/** A sign-in link and the session that it turns into share one record, which is why a link works only once. */
export type SignIn = Invitation | StoredSession

/** A record's sign-in, or null if this server can't read it. Such a record is left alone. */
export type SharedSignIn = SignIn | null

export interface SessionMerge extends Pick<SessionFile, 'sessions' | 'invitations'> {
  /** The records to write, by path. Null deletes one. */
  readonly updates: Map<string, SignIn | null>
}

const stages = ['link', 'active', 'ended'] as const

/** A sign-in only moves forward through the stages, so merging needs no clock. */
export function getStage(signIn: SignIn): (typeof stages)[number] {
  if (!isSession(signIn)) return 'link'
  return signIn.endedAt === undefined ? 'active' : 'ended'
}

export function getSignInPath(signIn: SignIn): string {
  const digest = isSession(signIn) ? (signIn.linkDigest ?? signIn.digest) : signIn.digest
  return recordPaths.sessions + hash('sha256', digest).slice(0, 32)
}

/** Merges the working copy with the records, which are given by path. `now` only decides what has expired. */
export function mergeSessions(
  file: SessionFile,
  records: ReadonlyMap<string, SharedSignIn>,
  now: number,
): SessionMerge {
  const signIns = new Map<string, SignIn>()
  for (const local of [...file.invitations, ...file.sessions]) {
    const path = getSignInPath(local)

    // The last record is never deleted. So if there is none, the shop was restored, and its sessions are shared again.
    if (records.size === 0) signIns.set(path, { ...local, isShared: undefined })
    else if (records.has(path) || !local.isShared) signIns.set(path, local)
  }

  for (const [path, shared] of records) {
    if (shared !== null) signIns.set(path, { ...chooseSignIn(signIns.get(path), shared), isShared: true })
  }

  const all = [...signIns.values()]
  const merged = {
    sessions: all.filter(isSession).sort((a, b) => a.since - b.since),
    invitations: all.filter((signIn): signIn is Invitation => !isSession(signIn)),
  }
  pruneSessions(merged, now)

  return { ...merged, updates: listUpdates([...merged.invitations, ...merged.sessions], records) }
}

function chooseSignIn(local: SignIn | undefined, shared: SignIn): SignIn {
  // If two servers have redeemed the same link, the session that reached the records first wins.
  if (local === undefined || (isSession(shared) && local.digest !== shared.digest)) {
    return isSession(shared) ? { ...shared, isFromOtherServer: true } : shared
  }

  if (isAhead(local, shared)) return local
  return isSession(local) ? { ...shared, isFromOtherServer: local.isFromOtherServer } : shared
}

function listUpdates(signIns: readonly SignIn[], records: ReadonlyMap<string, SharedSignIn>): SessionMerge['updates'] {
  const updates: SessionMerge['updates'] = new Map()
  const kept = new Map(signIns.map(signIn => [getSignInPath(signIn), signIn]))

  for (const [path, signIn] of kept) {
    if (!isSession(signIn) && signIn.isLocal) continue

    const shared = records.get(path)
    if (shared === undefined || (shared !== null && isAhead(signIn, shared))) updates.set(path, omitLocalFields(signIn))
  }

  const expired = [...records].filter(([path, shared]) => shared !== null && !kept.has(path))
  for (const [path] of expired.slice(0, records.size - 1)) updates.set(path, null)

  return updates
}

function omitLocalFields(signIn: SignIn): SignIn {
  const { isShared: _, isFromOtherServer: __, ...shared } = signIn as StoredSession
  return shared
}

function isAhead(one: SignIn, other: SignIn): boolean {
  return stages.indexOf(getStage(one)) > stages.indexOf(getStage(other))
}

function isSession(signIn: SignIn): signIn is StoredSession {
  return 'id' in signIn
}
