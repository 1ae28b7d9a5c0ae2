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

  for (const source of replicas) {
    for (const id of source.ids) {
      const targets = replicas.filter(({ ids }) => !ids.has(id))
      const bytes = targets.length > 0 ? await source.directory.read(id) : null
      if (bytes === null) continue

      await Promise.all(targets.map(({ directory }) => directory.write(id, bytes)))
      for (const { ids } of targets) ids.add(id)
    }
  }
}
