/** The live state of a classroom demo. The pupils' phones and the teacher's projected page get it as `class` events. */
export interface ClassroomState {
  url: string
  customers: number
  orders: number
  /** How many confirmed orders the shop has lost, as proved by signed receipts on the phones of the pupils. */
  lost: number
  leader: string | null
  /** True if a database stores the orders. Replicas then do not vote, and have no logs of their own. */
  isInDatabase: boolean
  replicas: readonly ClassroomReplica[]
  last: { customer: number; name: string; number: number } | null
  recent: readonly { name: string; number: number }[]
  faults: readonly ClassroomFault[]
  /** A game in which pupils take turns to kill replicas: the kills so far, and whose turn it is. Null if no game runs. */
  challenge: { kills: number; turn: number | null } | null
}

export interface ClassroomReplica {
  name: string
  isUp: boolean
  /** How many orders the replica had when it last answered. */
  orders: number
}

export interface ClassroomFault {
  id: number
  name: string
  how: 'killed' | 'paused'
  /** Who caused the fault: a pupil's number, 'wall' for the teacher's wall display, or null for somebody outside the class. */
  by: number | 'wall' | null
  wasLeader: boolean
  leader: string | null
  /** The longest response time that a pupil's phone has seen since a replica was killed or paused; null before any request. */
  waitMs: number | null
  /** How many orders the pupils' phones have re-checked since the fault, to show that none was lost. */
  checked: number
  /** True once the fault has ended: all replicas are back up, and one of them leads. */
  isOver: boolean
}
