import { type ConnectedServer, systemClock as clock } from '@bazaar/contract'
import type { PostgresSession } from '../database/session.ts'
import { parseApplicationName, replicaNamePrefix, type SessionName } from '../sql/session-name.ts'
import { anySqlState, lockClass } from '../sql/statements.ts'

/** The list is read on the log's session, so it's read at most this often. */
const maxListAgeMs = 1000

/** Each replica shares a lock of this class with the others on its server. That tells shops and servers apart. */
const serverLockClass = `('bazaar_log'::regclass::oid::bigint % 2147483647)::int`

const takeServerLock = {
  name: 'join',
  text: `SELECT pg_try_advisory_lock_shared(${serverLockClass}, hashtext($1))`,
}

/**
 * Reads each replica's session name, its server's lock, that of the leader's server, whether it leads, whether it's
 * this session, whether its user seems to be this shop's, and its address. A session that builds an index is left out.
 */
const selectReplicas = {
  name: 'replicas',
  text: `WITH locks AS (SELECT pid, classid, objid, mode FROM pg_locks WHERE locktype = 'advisory' AND granted)
SELECT application_name,
  (SELECT objid::text FROM locks WHERE locks.pid = replica.pid AND classid = ${serverLockClass} LIMIT 1),
  (SELECT hashtext(place)::oid::text FROM bazaar_leader),
  EXISTS (SELECT FROM locks, bazaar_leader WHERE locks.pid = replica.pid AND classid = ${lockClass}
    AND objid = (term % 2147483647)::int AND mode = 'ExclusiveLock'),
  pid = pg_backend_pid(),
  usename = session_user OR NOT rolsuper AND has_table_privilege(usesysid, 'bazaar_leader', 'UPDATE'),
  client_addr::text
FROM pg_stat_activity AS replica JOIN pg_roles ON pg_roles.oid = usesysid
WHERE datname = current_database() AND application_name LIKE '%${replicaNamePrefix}%'
  AND NOT EXISTS (SELECT FROM locks WHERE locks.pid = replica.pid AND objid = hashtext('index'))`,
  nonFatalCodes: anySqlState,
}

interface ReplicaSession extends SessionName {
  readonly serverId: string | null
  readonly address: unknown
  readonly isLeader: boolean
  readonly isOwn: boolean
}

/** Makes a replica's session appear in the list. */
export async function joinServerList(session: PostgresSession, hostId: string): Promise<void> {
  await session.query(takeServerLock, [hostId])
}

/** Lists the servers whose replicas are connected to the shop's database. */
export class ServerList {
  #last: { readonly session: PostgresSession; readonly atMs: number; servers: Promise<ConnectedServer[]> } | null = null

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
  const replicas = rows.flatMap(
    ([name, lockId, leaderServerId, isLeader, isOwn, isShopUser, address]): ReplicaSession[] => {
      const parsed = parseApplicationName(String(name))
      const serverId = (isLeader ? leaderServerId : lockId) as string | null

      // An older release takes no lock unless it leads, so only its user tells which shop it belongs to.
      if (parsed === null || (serverId === null && !(parsed.version === null && isShopUser))) return []
      return [{ ...parsed, serverId, address, isLeader: isLeader === true, isOwn: isOwn === true }]
    },
  )

  // One server's replicas share an address, though behind a pooler, so do all servers.
  const getAddress = (replica: ReplicaSession) =>
    (replicas.find(({ serverId }) => serverId !== null && serverId === replica.serverId) ?? replica).address
  const servers = [...Map.groupBy(replicas, getAddress).values()].flatMap(groupByServer).map(toServer)
  return servers.sort((a, b) => Number(a.host === null) - Number(b.host === null) || compareNames(a.host, b.host))
}

/** An older release's replica may be on a server that is being upgraded. No server has a replica's number twice. */
function groupByServer(replicas: readonly ReplicaSession[]): ReplicaSession[][] {
  const groups = Map.groupBy(replicas, ({ serverId }) => serverId)
  const unplaced = groups.get(null) ?? []
  groups.delete(null)

  const servers = [...groups.values()]
  const findRoom = (number: string) => servers.filter(server => server.every(each => each.replicaNumber !== number))
  for (const [number, { length }] of Map.groupBy(unplaced, ({ replicaNumber }) => replicaNumber)) {
    while (findRoom(number).length < length) servers.push([])
  }

  for (const replica of unplaced) {
    const withRoom = findRoom(replica.replicaNumber)
    const olderServer = withRoom.find(server => server.length === 0 || server.some(({ version }) => version === null))
    const server = olderServer ?? withRoom[0]
    server?.push(replica)
  }

  return servers.filter(server => server.length > 0)
}

/** While a server upgrades its replicas one by one, it still counts as its oldest version. */
function toServer(replicas: readonly ReplicaSession[]): ConnectedServer {
  return {
    host: replicas.find(({ host }) => host !== null)?.host ?? null,
    version: replicas.map(({ version }) => version).sort(compareNames)[0] ?? null,
    hasLeader: replicas.some(({ isLeader }) => isLeader),
    isThisServer: replicas.some(({ isOwn }) => isOwn),
  }
}

/** Sorts 1.9 before 1.10, and null first. */
function compareNames(a: string | null, b: string | null): number {
  return (a ?? '').localeCompare(b ?? '', 'en', { numeric: true })
}
