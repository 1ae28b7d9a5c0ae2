import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { LowSync } from 'lowdb'
import { JSONFileSync } from 'lowdb/node'
import { newToken } from './token-file.ts'

export interface ClassNotes {
  /** In a classroom demo, the key that signs the pupils' login tokens and order receipts. */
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
  /** How many confirmed orders the shop has lost, as proved by signed receipts on the phones of the pupils. */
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
