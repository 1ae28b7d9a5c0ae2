import { CoalescedCall } from '@bazaar/contract'
import { pathExists, readReplaceableJsonFile, writeFileAtomic } from './files.ts'
import { localFilePath } from './local-files.ts'
import { generateToken } from './token-file.ts'

/** The field names are fixed by the format of `class.json`. */
export interface ClassroomData {
  /** The key that signs the students' login tokens and order receipts. */
  secret: string
  /** How many students have joined. */
  customers: number
}

export interface ClassroomFile {
  readonly data: ClassroomData
  /** Resolves once the current `data` is on disk. */
  save(): Promise<void>
}

/** A damaged file is replaced, because it only means that the students have to join again. */
export async function openClassroomFile(dataDir: string): Promise<ClassroomFile> {
  const path = classroomFilePath(dataDir)
  const stored = await readReplaceableJsonFile<ClassroomData | null>(path, null)
  const data = stored ?? { secret: generateToken(), customers: 0 }
  const write = new CoalescedCall(() => writeFileAtomic(path, JSON.stringify(data, null, 2)))

  // The file also marks the directory as a lesson's, so it can't wait for the first customer.
  if (stored === null) await write.run()
  return { data, save: () => write.run() }
}

export function isClassroomShop(dataDir: string): boolean {
  return pathExists(classroomFilePath(dataDir))
}

function classroomFilePath(dataDir: string): string {
  return localFilePath(dataDir, 'classroom')
}
