import { type ConnectedServer, systemClock as clock } from '@bazaar/contract'
import type { PostgresSession } from '../database/session.ts'
import { parseApplicationName, replicaNamePrefix, type SessionName } from '../sql/session-name.ts'
import { anySqlState, lockClass } from '../sql/statements.ts'

/** The list is read on the log's session, so it's read at most this often. */
const maxListAgeMs = 1000

/** Each replica shares a lock of this class with the others on its server. That tells shops and servers apart. */
const serverLockClass = `('bazaar_log'::regclass::oid::bigint % 2147483647)::int`

const joinServer = {
  name: 'join',
  text: `SELECT pg_try_advisory_lock_shared(${serverLockClass}, hashtext($1))`,
}

/**
 * Reads each replica's session name, its server's lock, whether it leads, whether it's this session, and whether its
 * user seems to be this shop's. A session that only builds an index doesn't count.
 */
const selectReplicas = {
  name: 'replicas',
  text: `WITH locks AS (SELECT pid, classid, objid, mode FROM pg_locks WHERE locktype = 'advisory' AND granted)
SELECT application_name,
  (SELECT objid::text FROM locks WHERE locks.pid = replica.pid AND classid = ${serverLockClass} LIMIT 1),
  EXISTS (SELECT FROM locks, bazaar_leader WHERE locks.pid = replica.pid AND classid = ${lockClass}
    AND objid = (term % 2147483647)::int AND mode = 'ExclusiveLock'),
  pid = pg_backend_pid(),
  usename = session_user OR NOT rolsuper AND has_table_privilege(usesysid, 'bazaar_leader', 'UPDATE')
FROM pg_stat_activity AS replica JOIN pg_roles ON pg_roles.oid = usesysid
WHERE datname = current_database() AND application_name LIKE '%${replicaNamePrefix}%'
  AND NOT EXISTS (SELECT FROM locks WHERE locks.pid = replica.pid AND objid = hashtext('index'))`,
  nonFatalCodes: anySqlState,
}

interface ReplicaSession extends SessionName {
  readonly serverId: string | null
  readonly isLeader: boolean
  readonly isOwn: boolean
}

/** Lists the servers whose replicas are connected to the shop's database. */
export class ServerList {
  #last: { readonly session: PostgresSession; readonly atMs: number; servers: Promise<ConnectedServer[]> } | null = null

  /** Call this once with each session of the log. */
  async join(session: PostgresSession, hostId: string): Promise<void> {
    await session.query(joinServer, [hostId])
  }

  read(session: PostgresSession): Promise<ConnectedServer[]> {
    if (this.#last?.session === session && clock.now() - this.#last.atMs < maxListAgeMs) return this.#last.servers

    // Until the query has ended, callers share it, so that they can't queue up in front of orders.
    const pending = { session, atMs: Number.POSITIVE_INFINITY, servers: readServers(session) }
    const noteEnd = (): void => {
      pending.atMs = clock.now()
    }
    pending.servers.then(noteEnd, noteEnd)
    this.#last = pending
    return pending.servers
  }
}

async function readServers(session: PostgresSession): Promise<ConnectedServer[]> {
  const { rows } = await session.query(selectReplicas)
  const replicas = rows.flatMap(([name, serverId, isLeader, isOwn, isShopUser]): ReplicaSession[] => {
    const parsed = parseApplicationName(String(name))
    if (parsed === null) return []

    // An older release takes no lock unless it leads, so only its user tells which shop it belongs to.
    const isOlderReplica = parsed.version === null && (isLeader || isShopUser)
    if (serverId === null && !isOlderReplica) return []
    return [{ ...parsed, serverId: serverId as string | null, isLeader: isLeader === true, isOwn: isOwn === true }]
  })

  const { older = [], named = [] } = Object.groupBy(replicas, ({ serverId }) => (serverId === null ? 'older' : 'named'))
  const servers = [...Map.groupBy(named, ({ serverId }) => serverId).values()].map(toServer)
  servers.sort((a, b) => String(a.host).localeCompare(String(b.host), 'en', { numeric: true }))
  return [...servers, ...countOlderServers(older)]
}

/** While a server upgrades its replicas one by one, it still counts as its oldest version. */
function toServer(replicas: readonly ReplicaSession[]): ConnectedServer {
  const versions = replicas.map(({ version }) => String(version))
  return {
    host: replicas[0]?.host ?? null,
    version: versions.sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))[0] ?? null,
    hasLeader: replicas.some(({ isLeader }) => isLeader),
    isThisServer: replicas.some(({ isOwn }) => isOwn),
  }
}

/** A server has at most one replica with each number, so the most common number counts them. */
function countOlderServers(replicas: readonly ReplicaSession[]): ConnectedServer[] {
  const byNumber = Map.groupBy(replicas, ({ replicaNumber }) => replicaNumber)
  const length = Math.max(0, ...Array.from(byNumber.values(), group => group.length))
  const hasLeader = replicas.some(({ isLeader }) => isLeader)

  return Array.from({ length }, (_, index) => ({
    host: null,
    version: null,
    hasLeader: hasLeader && index === 0,
    isThisServer: false,
  }))
}
