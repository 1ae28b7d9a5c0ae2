/** Finds the backup that the argument of `restore` refers to: a file, a directory, or an `s3://` URL. */

import { createReadStream, statSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import {
  type BackupDestination,
  DestinationError,
  isS3Url,
  listStoredBackups,
  openDestination,
  parseStoredBackup,
  type S3Config,
  type StoredBackup,
} from '@bazaar/backup'
import { shellQuote } from '@bazaar/contract'
import { alignLeft, CommandLineError, formatCount, formatTextTable, promptUser } from '@bazaar/terminal'
import { findNewestCandidates, findPreviousBackup } from './backup-order.ts'
import { promptForRegion, resolveBucket } from './bucket-prompts.ts'

export interface RestoreSource {
  /** The backup's path or `s3://` URL. */
  readonly name: string
  /** The backup's path, or null if it is in a bucket. */
  readonly file: string | null
  /** Null unless this is one of a shop's nightly backups. */
  readonly stored: StoredBackup | null
  read(): AsyncIterable<Buffer>
  /** Names the backup before this one, as the next thing to try. Returns null if there is none. */
  suggestPrevious(): Promise<string | null>
}

export async function resolveRestoreSource(location: string): Promise<RestoreSource> {
  if (isS3Url(location)) return findInBucket(location)
  if (/^https?:\/\//i.test(location)) {
    throw new CommandLineError("restore can't read web addresses; use s3://BUCKET/PREFIX, or download the file first")
  }

  const path = resolve(location)
  const isDirectory = location !== '' && statSync(path).isDirectory()
  const directory = await openDestination({ kind: 'directory', path: isDirectory ? path : dirname(path) })
  const name = isDirectory ? await chooseBackup(directory, await listStoredBackups(directory)) : basename(path)

  // The file may be a pipe, such as /dev/stdin.
  const file = resolve(directory.describe(), name)
  return { ...createSource(directory, name), name: file, file, read: () => createReadStream(file) }
}

export function formatBackupDate({ madeAt }: StoredBackup): string {
  return `${new Date(madeAt).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

async function findInBucket(url: string): Promise<RestoreSource> {
  const bucket = await resolveBucket(url)

  try {
    return await findUnderPrefix(bucket)
  } catch (error) {
    if (!(error instanceof DestinationError && error.problem === 'wrong-region')) throw error
    return findUnderPrefix(await promptForRegion(bucket, error))
  }
}

/** The prefix is either a folder of backups, or the key of one backup. */
async function findUnderPrefix(bucket: S3Config): Promise<RestoreSource> {
  const folder = await openDestination(bucket)
  const parent = await openDestination({ ...bucket, prefix: bucket.prefix.replace(/\/?[^/]*$/, '') })
  const name = basename(bucket.prefix)

  // A key that may only read is enough to restore a backup by its name.
  if (parseStoredBackup({ name, bytes: 0 }) !== null) return createSource(parent, name)

  const backups = await listStoredBackups(folder)
  if (backups.length === 0 && name !== '' && (await hasFile(parent, name))) return createSource(parent, name)

  return createSource(folder, await chooseBackup(folder, backups))
}

/** A key may be limited to one folder, in which case the files beside that folder aren't meant. */
async function hasFile(destination: BackupDestination, name: string): Promise<boolean> {
  const files = await destination.list().catch(error => {
    if (error instanceof DestinationError && error.problem === 'no-permission') return []
    throw error
  })
  return files.some(file => file.name === name)
}

function createSource(destination: BackupDestination, name: string): RestoreSource {
  const stored = parseStoredBackup({ name, bytes: 0 })

  const suggestPrevious = async () => {
    if (stored === null) return null

    const backups = await listStoredBackups(destination).catch(() => [])
    const previous = findPreviousBackup(backups, stored, Date.now())
    if (previous === null) return null

    const location = shellQuote(locate(destination, previous.name))
    return `The backup before it is from ${formatBackupDate(previous)}. Run the same command with:\n  ${location}`
  }

  return { name: locate(destination, name), file: null, stored, read: () => destination.get(name), suggestPrevious }
}

/** Returns the name of the newest backup. If several backups could be meant, the user has to choose. */
async function chooseBackup(destination: BackupDestination, backups: readonly StoredBackup[]): Promise<string> {
  const place = destination.describe()
  const shopIds = [...new Set(backups.map(({ shopId }) => shopId))]
  const newest = shopIds.flatMap(shopId => findNewestCandidates(backups, shopId, Date.now()))

  const [first] = newest
  if (first === undefined) {
    throw new CommandLineError(`there are no nightly backups in ${place}; check the folder, or name a backup file`)
  }
  if (newest.length === 1) return first.name

  const isOnePerShop = newest.length === shopIds.length
  const subject = isOnePerShop ? 'shop' : 'backup'
  const rows = newest.map((backup, index) => [
    String(index + 1),
    formatBackupDate(backup),
    `${formatCount(Math.ceil(backup.bytes / 1000))} kB`,
    formatCount(backup.sequence),
    shellQuote(locate(destination, backup.name)),
  ])
  const headings = [subject, alignLeft(isOnePerShop ? 'newest backup' : 'date'), 'size', 'backups made']
  const table = formatTextTable([...headings, alignLeft('file')], rows)

  const findings = [
    ...(shopIds.length > 1 ? [`backups of ${shopIds.length} shops`] : []),
    ...(isOnePerShop ? [] : ['backups whose numbers and dates disagree about which is the newest']),
  ]
  const listing = `${place} has ${findings.join(', and ')}:\n${table}`

  if (process.stdin.isTTY) console.log(listing)
  const answer = await promptUser(`Which ${subject} do you want to restore? [1-${newest.length}] `)
  if (answer === null) throw new CommandLineError(`${listing}\nRun the same command with one of these files.`)

  const chosen = newest[Number(answer) - 1]
  if (chosen === undefined)
    throw new CommandLineError(`enter a number from 1 to ${newest.length}; nothing was restored`)
  return chosen.name
}

function locate(destination: BackupDestination, name: string): string {
  return `${destination.describe()}/${name}`
}
