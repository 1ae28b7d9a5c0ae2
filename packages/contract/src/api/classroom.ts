/**
 * The live state of a classroom demo. Students' phones and the projector view receive it as `class` events, which fixes
 * the field names of all types in this file.
 */
export interface ClassroomState {
  url: string
  /** How many students have joined. */
  customers: number
  /** How many orders the shop has. */
  orders: number
  /** How many confirmed orders the shop has lost, as proven by signed receipts on the students' phones. */
  lost: number
  leader: string | null
  /** True if a database stores the orders. Replicas then don't vote and have no order logs of their own. */
  isInDatabase: boolean
  replicas: readonly ClassroomReplica[]
  /** The order that the projector view features. */
  last: { customer: number; name: string; number: number } | null
  /** The latest orders, oldest first. */
  recent: readonly { name: string; number: number }[]
  faults: readonly ClassroomFault[]
  /** A game in which students take turns killing replicas: the kills so far and whose turn it is. Null if off. */
  challenge: { kills: number; turn: number | null } | null
}

export interface ClassroomReplica {
  name: string
  isUp: boolean
  /** How many orders the replica had when it last responded. */
  orders: number
}

export interface ClassroomFault {
  id: number
  name: string
  /** The kind of fault. */
  how: 'killed' | 'paused'
  /** Who caused the fault: a student's number, 'wall' for the projector view, or null if it came from outside. */
  by: number | 'wall' | null
  wasLeader: boolean
  /** The leader since the fault; null during the election. */
  leader: string | null
  /** The longest response time that a student's phone has seen since the fault; null before any request. */
  waitMs: number | null
  /** How many orders the students' phones have rechecked since the fault, to show that none was lost. */
  checked: number
  /** True once all replicas are back up and one of them is the leader. */
  isOver: boolean
}
