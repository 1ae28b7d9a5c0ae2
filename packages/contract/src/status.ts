import type { ShopTimeZone } from './days.ts'
import type { PositionJump } from './position-map.ts'

/** The name that a replica reports for the leader if the leader runs on another machine. */
export const remoteLeaderName = 'elsewhere'

/** The answer of an order replica to `GET /status`. Every index in it is the index of a log entry. */
export interface OrderStatus {
  name: string
  role: 'leader' | 'follower' | 'candidate' | 'learner'
  term: number
  /** The name of the replica that leads; `elsewhere` if it runs on another machine, with the same database. */
  leader: string | null
  lastIndex: number
  commitIndex: number
  appliedIndex: number
  orders: number
  /** Counts of product units. `held`: reserved now. `expired`: were reserved, but never paid. `returned`: sent back. */
  units: { held: number; expired: number; returned: number }
  format: number
  /** True while a new shop starts up: every log begins in the oldest format, and the leader has yet to upgrade it. */
  isOpening?: true
  /** The shop's time zone as an IANA name. If missing, the shop uses the machine's time zone. */
  zone?: string
  /** The current time zone together with the shop's earlier zones. Missing if nobody has chosen a zone. */
  chosenZone?: ShopTimeZone
  /** Set only if the log has timestamps in the future: the latest of them, in ms since 1970. */
  datedUntil?: number
  /** What may be wrong with the clock or the time zone, and what to do. */
  clockWarning?: string
  /** Where the ids of the shop's event stream skip ahead. A restore from a backup skips ids that clients may have seen. */
  steps?: readonly PositionJump[]
  diskFull: boolean
  /** Only in a shop with PostgreSQL: whether the database has just confirmed that this replica leads. */
  confirmed?: boolean
  /** Only in a shop with PostgreSQL: what is wrong with the database. */
  trouble?: string
  rssMiB: number
}

export interface VoteRecord {
  /** When the replica answered the candidate, in ms since 1970. */
  at: number
  term: number
  candidate: string
  /** True for a Raft pre-vote, in which a candidate only asks whether it would get the vote. */
  isFirstRound: boolean
  granted: boolean
  /** Why the vote was refused: the candidate's log lacks entries, there is a leader, or this replica has voted for another candidate. */
  why?: 'lacks entries' | 'has a leader' | 'voted already'
}

export interface CatalogStatus {
  name: string
  appliedIndex: number
  products: number
  units: OrderStatus['units']
  /** True once the catalog has caught up with the log and the shop's initial products exist. */
  ready: boolean
  /** The replica whose log the catalog reads; null while it searches for one. */
  following: string | null
  rssMiB: number
}

/** The answer to `GET /status` of a front-end, on its internal socket. */
export interface FrontendStatus {
  name: string
  leader: string | null
  cache: { entriesMax: number; entries: number; hits: number; misses: number; hitRatio: number; feed: 'up' | 'down' }
  rssMiB: number
}
