import { LowSync } from 'lowdb'
import { JSONFileSync } from 'lowdb/node'
import { pathExists } from './files.ts'
import { localFilePath } from './local-files.ts'
import { generateToken } from './token-file.ts'

/** The field names are fixed by the format of `class.json`. */
export interface ClassroomData {
  /** The key that signs the students' login tokens and order receipts. */
  secret: string
  /** How many students have joined. */
  customers: number
}

export type ClassroomFile = LowSync<ClassroomData>

export function openClassroomFile(dataDir: string): ClassroomFile {
  const file = new LowSync(new JSONFileSync<ClassroomData>(classroomFilePath(dataDir)), {
    secret: generateToken(),
    customers: 0,
  })
  file.read()

  // The file also marks the directory as a lesson's, so it can't wait for the first customer.
  if (!isClassroomShop(dataDir)) file.write()
  return file
}

export function isClassroomShop(dataDir: string): boolean {
  return pathExists(classroomFilePath(dataDir))
}

function classroomFilePath(dataDir: string): string {
  return localFilePath(dataDir, 'classroom')
}
