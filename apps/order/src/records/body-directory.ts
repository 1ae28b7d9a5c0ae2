import { mkdir, readdir, readFile, rename, rm, statfs, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { BazaarError, bodyIdPattern } from '@bazaar/contract'
import { type DiskSpace, syncDirectory, toDiskSpace } from '@bazaar/data-directory'

/** A replica's own copies of bodies. The simulator has its own implementation. */
export interface BodyDirectory {
  listIds(): Promise<string[]>
  /** Returns null if the body is missing. @throws BazaarError `NO_QUORUM` if it can't be read for now */
  read(id: string): Promise<Buffer | null>
  /** Resolves once the body is on disk. After a crash, it is either complete or absent. */
  write(id: string, bytes: Buffer): Promise<void>
  remove(id: string): Promise<void>
  getDiskSpace(): Promise<DiskSpace>
}

/** Opens a directory with one file per body, and deletes the partial files that a crash has left there. */
export async function openBodyDirectory(path: string): Promise<BodyDirectory> {
  const listFiles = () => readdir(path).catch(returnEmptyIfMissing)
  for (const name of await listFiles()) {
    if (!bodyIdPattern.test(name)) await rm(join(path, name), { force: true, recursive: true })
  }

  let writeCount = 0
  let isParentSynced = false

  return {
    listIds: async () => (await listFiles()).filter(name => bodyIdPattern.test(name)),
    read: id => readBodyFile(path, id),
    remove: id => rm(join(path, id), { force: true }),

    async write(id, bytes) {
      const isNewDirectory = (await mkdir(path, { recursive: true, mode: 0o700 })) !== undefined
      // A concurrent write or a killed process may have created the directory without syncing its name yet.
      if (isNewDirectory || !isParentSynced) await syncDirectory(dirname(path))
      isParentSynced = true

      // The leader's copy and a repair may write the same body at once, so each gets its own partial file.
      writeCount++
      const partialPath = join(path, `${id}.${writeCount}.partial`)
      try {
        await writeFile(partialPath, bytes, { mode: 0o600, flush: true })
        await rename(partialPath, join(path, id))
      } catch (error) {
        await rm(partialPath, { force: true })
        throw error
      }

      await syncDirectory(path)
    },

    getDiskSpace: async () => toDiskSpace(await statfs(dirname(path))),
  }
}

/** Any error but a missing file says nothing about the content. Even EIO can end, as when a volume is reattached. */
function readBodyFile(directory: string, id: string): Promise<Buffer | null> {
  return readFile(join(directory, id)).catch(({ code }: NodeJS.ErrnoException) => {
    if (code === 'ENOENT') return null

    // The message appears in the replica's public status, so it leaves out where the data directory is.
    throw new BazaarError('NO_QUORUM', `couldn't read ${basename(dirname(directory))}/bodies/${id}: ${code}`)
  })
}

function returnEmptyIfMissing(error: NodeJS.ErrnoException): string[] {
  if (error.code === 'ENOENT') return []
  throw error
}
