import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { LowSync } from 'lowdb'
import { JSONFileSync } from 'lowdb/node'
import { generateToken } from './token-file.ts'

export interface ClassroomData {
  /** In a classroom demo, the key that signs the pupils' login tokens and order receipts. */
  secret: string
  customers: number
}

export type ClassroomFile = LowSync<ClassroomData>

export function openClassroomFile(data: string): ClassroomFile {
  const notes = new LowSync(new JSONFileSync<ClassroomData>(fileIn(data)), { secret: generateToken(), customers: 0 })
  notes.read()
  return notes
}

export function isClassroomShop(data: string): boolean {
  return existsSync(fileIn(data))
}

function fileIn(data: string): string {
  return join(data, 'class.json')
}
