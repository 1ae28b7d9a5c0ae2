import { basename, dirname, join } from 'node:path'
import { bodyIdPattern } from '@bazaar/contract'
import type { BodyDirectory } from '../../apps/order/src/records/body-directory.ts'
import { type DiskOptions, SimulatedDisk } from './disk.ts'
import type { SimulatedFileSystem } from './file-system.ts'

const partialSuffix = '.partial'

const diskSizeBytes = 2 ** 30

/** Lists the bodies in a replica's directory. They lie beside the log, so that the same faults hit them. */
export function listBodyIds(files: SimulatedFileSystem, directory: string): string[] {
  return listNames(files, directory).filter(name => bodyIdPattern.test(name))
}

function listNames(files: SimulatedFileSystem, directory: string): string[] {
  return files.paths().flatMap(path => (dirname(path) === directory ? basename(path) : []))
}

/** Like `openBodyDirectory`, but on a simulated disk. */
export async function openSimulatedBodyDirectory(directory: string, options: DiskOptions): Promise<BodyDirectory> {
  const { files, health } = options

  // A failed sync of the log must end the process, whereas a failed sync of a body only fails its write.
  const bodyHealth = new Proxy(health, {
    get: (target, name) => (name === 'onFailedSync' ? () => {} : Reflect.get(target, name)),
  })
  const disk = new SimulatedDisk({ ...options, health: bodyHealth }).documentDisk
  let writeCount = 0

  for (const name of listNames(files, directory)) {
    if (name.endsWith(partialSuffix)) await disk.remove(join(directory, name))
  }

  return {
    listIds: async () => listBodyIds(files, directory),
    read: id =>
      disk.read(join(directory, id)).then(
        text => Buffer.from(text, 'hex'),
        () => null,
      ),
    remove: id => disk.remove(join(directory, id)),

    async write(id, bytes) {
      writeCount++
      const partialPath = join(directory, `${id}.${writeCount}${partialSuffix}`)
      await disk.create(partialPath, bytes.toString('hex'), 0o600)
      await disk.rename(partialPath, join(directory, id))
    },

    // The disk always seems to have room, so that a full disk fails in the middle of a write.
    getDiskSpace: async () => ({ freeBytes: diskSizeBytes, totalBytes: diskSizeBytes }),
  }
}
