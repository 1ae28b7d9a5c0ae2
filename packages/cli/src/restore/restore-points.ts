/** Shows what a destination can restore. It only lists files, so it notices a missing one, but no damage. */
import { ChangeFolder, selectUntilGap } from '@bazaar/backup'
import { alignLeft, formatCount, formatTextTable } from '@bazaar/terminal'
import { formatTime, openPlace, requireBackups } from './restore-place.ts'

export async function listRestorePoints(location: string): Promise<string> {
  const { destination } = await openPlace(location)
  const oldestFirst = (await requireBackups(destination)).reverse()

  const rows: string[][] = []
  for (const backups of Map.groupBy(oldestFirst, ({ shopId }) => shopId).values()) {
    for (const { name, madeAt, bytes } of backups) {
      const reach = describeReach(await ChangeFolder.list(destination, name))
      rows.push([formatTime(madeAt), formatSize(bytes), name, reach])
    }
  }

  return formatTextTable([alignLeft('backup'), 'size', alignLeft('file'), alignLeft('followed by')], rows)
}

export function describeReach(folder: ChangeFolder): string {
  const reachable = new Set(folder.listRuns().flatMap(selectUntilGap))
  const last = folder.files.find(file => reachable.has(file))
  const reach = last === undefined ? 'no changes' : `changes until ${formatTime(last.madeAt)}`

  return last?.end.index === folder.files[0]?.end.index ? reach : `${reach}, and then a missing change file`
}

export function formatSize(bytes: number): string {
  return `${formatCount(Math.ceil(bytes / 1000))} kB`
}
