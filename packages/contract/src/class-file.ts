import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { LowSync } from 'lowdb'
import { JSONFileSync } from 'lowdb/node'
import { newToken } from './token-file.ts'

export interface ClassNotes {
  /** The key that signs what the pupils' phones store: their passes, and the receipts for their orders. */
  secret: string
  customers: number
}

export type ClassNotesFile = LowSync<ClassNotes>

export function classNotes(data: string): ClassNotesFile {
  const notes = new LowSync(new JSONFileSync<ClassNotes>(fileIn(data)), { secret: newToken(), customers: 0 })
  notes.read()
  return notes
}

export function isOfClass(data: string): boolean {
  return existsSync(fileIn(data))
}

function fileIn(data: string): string {
  return join(data, 'class.json')
}

/** The live state of a classroom demo. The pupils' phones and the teacher's projected page get it as `class` events. */
export interface ClassState {
  url: string
  customers: number
  orders: number
  /** How many confirmed orders the shop has lost. With its receipt, a phone proves that the shop had confirmed an order. */
  lost: number
  leader: string | null
  /** True if a database stores the orders. Replicas then do not vote, and have no logs of their own. */
  isInDatabase: boolean
  replicas: readonly ClassReplica[]
  last: { customer: number; name: string; number: number } | null
  recent: readonly { name: string; number: number }[]
  faults: readonly ClassFault[]
  /** A game in which pupils take turns to kill replicas: the kills so far, and whose turn it is. Null if no game runs. */
  challenge: { kills: number; turn: number | null } | null
}

export interface ClassReplica {
  name: string
  isUp: boolean
  /** How many orders the replica had when it last answered. */
  orders: number
}

export interface ClassFault {
  id: number
  name: string
  how: 'killed' | 'paused'
  /** Who killed or paused the replica: a customer's number, `wall` for the teacher, or null for somebody outside the class. */
  by: number | 'wall' | null
  wasLeader: boolean
  /** The replica that leads after the fault; null during the election. */
  leader: string | null
  /** The longest time that a phone has waited for an answer about orders since the fault; null if no phone has asked. */
  waitMs: number | null
  /** How many orders the phones have checked since the fault. */
  checked: number
  /** Whether all replicas run again. */
  isOver: boolean
}
