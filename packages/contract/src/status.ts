import type { Zone } from './days.ts'
import type { PositionStep } from './positions.ts'

/** The name that a replica reports for the leader if the leader runs on another machine. */
export const elsewhere = 'elsewhere'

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
  /** How many units are held for customers who have not paid yet, and how many have ever expired unpaid or come back. */
  units: { held: number; expired: number; returned: number }
  format: number
  /** True in the first moments of a new shop, while its log cannot store the dates of orders yet. */
  isOpening?: true
  /** The shop's time zone as an IANA name. Missing while the log has none: the machine's time zone counts then. */
  zone?: string
  /** The current time zone together with the shop's earlier zones. Missing if nobody has chosen a zone. */
  chosenZone?: Zone
  /** The latest time in the log, in ms since 1970, if the replica's clock has not reached it yet. */
  datedUntil?: number
  /** What may be wrong with the clock or the time zone, and what to do. */
  clockWarning?: string
  /** Only in a shop that was restored from a backup: the jumps by which event ids differ from log indexes. */
  steps?: readonly PositionStep[]
  diskFull: boolean
  /** Only in a shop with PostgreSQL: whether the database has just confirmed that this replica leads. */
  confirmed?: boolean
  /** Only in a shop with PostgreSQL: what is wrong with the database. */
  trouble?: string
  rssMiB: number
}

export interface Ballot {
  /** When the replica answered the candidate, in ms since 1970. */
  at: number
  term: number
  candidate: string
  /** True for the first round, in which a candidate only asks who would vote for it. Without a majority, no election begins. */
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
  /** True when the catalog has read the whole log, and the log has the first products of the shop. */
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
