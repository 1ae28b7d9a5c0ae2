import { openBodyDirectory } from '../records/body-directory.ts'

/**
 * Gives each of a stopped shop's body directories the bodies that only others have, so that they again survive the loss
 * of a replica. The replicas erase the dead ones, and repair damaged ones, once they run.
 */
export async function shareBodies(paths: readonly string[]): Promise<void> {
  const replicas = await Promise.all(
    paths.map(async path => {
      const directory = await openBodyDirectory(path)
      return { directory, ids: new Set(await directory.listIds()) }
    }),
  )

  // A copy that can't be read matters only if no other replica has one.
  const readErrors = new Map<string, unknown>()

  for (const source of replicas) {
    for (const id of source.ids) {
      const targets = replicas.filter(({ ids }) => !ids.has(id))
      if (targets.length === 0) continue

      const bytes = await source.directory.read(id).catch(error => void readErrors.set(id, error))
      if (!bytes) continue

      await Promise.all(targets.map(({ directory }) => directory.write(id, bytes)))
      for (const { ids } of targets) ids.add(id)
      readErrors.delete(id)
    }
  }

  const [error] = readErrors.values()
  if (error !== undefined) throw error
}
