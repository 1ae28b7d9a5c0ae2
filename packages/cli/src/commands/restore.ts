import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, rmSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import {
  appendRecordChanges,
  BackupLog,
  type BackupTrailer,
  buildPostRestoreEntries,
  hasStoreFiles,
  readBackup,
  restoreSecrets,
  StagedStore,
} from '@bazaar/backup'
import { formatShopCommand, prepareDataDirectory } from '@bazaar/cluster'
import { isDateOrTimestamp, shopSettings } from '@bazaar/contract'
import { localFilePath, saveLocation, unconfirmedLocation } from '@bazaar/data-directory'
import { legacyBackupWarning, restoreAccessSettings } from '../backup/access-settings.ts'
import { archiveOrdersBefore } from '../backup/archive.ts'
import { pauseMessage, planRestore } from '../backup/restore-plan.ts'
import { fillDatabase, fillReplicaDirectories, type RestoreTarget } from '../backup/restore-targets.ts'
import { findInstalledUnit } from '../systemd/service-unit.ts'
import {
  CommandLineError,
  createSettingOptions,
  defineCommand,
  exitCodes,
  parseSettingOptions,
  stringOption,
} from '../terminal/command.ts'
import { dataOption, enterDataDirectory, parseIntegerOption, resolveDataDirectory } from '../terminal/options.ts'
import { runRecovery } from './recover.ts'

const maxOrderNumber = 1e12

const restoreSettings = {
  replicas: shopSettings.replicas,
  database: { ...shopSettings.database, help: 'restore into this PostgreSQL database, which must be empty' },
}

interface RestoreRequest {
  readonly file: string
  readonly nextOrder: number | null
  /** Orders finished before this date are archived, which means left out of the restored shop. */
  readonly since: string | undefined
}

/** What `streamBackup` has found out, and what it leaves to be done in the data directory. */
interface RestoredBackup {
  readonly messages: string[]
  readonly trailer: BackupTrailer
  readonly store: StagedStore
  /** Whether the shop had an online store that isn't in its records. */
  readonly needsStoreFiles: boolean
  readonly isPaused: boolean
}

export const restoreCommand = defineCommand({
  meta: { name: 'restore', description: 'Create a new shop from a backup.' },
  args: {
    file: { type: 'positional', description: 'backup file written by bazaar backup' },
    ...dataOption,
    ...createSettingOptions(restoreSettings),
    nextNumber: stringOption(
      'N',
      'number of the next order; by default, restore skips ahead, because orders placed after the backup may have used the next numbers',
    ),
    since: stringOption(
      'DATE',
      'archive (leave out) orders finished before this date, such as 2026-01-01; keeps orders that are reserved, unshipped, owed a refund, or changed since that date or in the last 24 hours',
    ),
  },
  async run({ args }) {
    process.umask(0o077)
    const request = parseRestoreRequest(args.file, args.nextNumber, args.since)
    const { replicas, database } = parseSettingOptions(restoreSettings, args)
    const dataDirectory = resolveDataDirectory(args.data)

    const existingFiles = isDirectory(dataDirectory) ? readdirSync(dataDirectory) : null
    const shopFile = existingFiles?.find(name => /^(order|catalog)-\d+$/.test(name))
    const hasShop = shopFile !== undefined
    if (hasShop && database === '') {
      throw new CommandLineError(`${dataDirectory} already contains a shop (${shopFile}); choose another directory`)
    }

    const stagingDirectory = localFilePath(dataDirectory, 'restoreStaging')
    const removeStagedFiles = () => {
      if (isDirectory(dataDirectory)) rmSync(stagingDirectory, { recursive: true, force: true })
    }

    try {
      removeStagedFiles()
      if (database === '') await restoreToDirectory(request, dataDirectory, replicas)
      else await restoreToDatabase(request, database, { dataDirectory, hasShop })
    } finally {
      removeStagedFiles()
      chownRestoredFiles(dataDirectory, existingFiles)
    }
  },
})

function parseRestoreRequest(file: string, nextNumber: string | undefined, since: string | undefined): RestoreRequest {
  const nextOrder = nextNumber === undefined ? null : parseIntegerOption('next-number', nextNumber, 1, maxOrderNumber)

  if (since !== undefined) {
    const isDate = isDateOrTimestamp(since) && !since.includes('T')
    if (!isDate) throw new CommandLineError(`--since must be a date such as 2026-01-01, got ${JSON.stringify(since)}`)

    // Archiving reads the backup several times.
    if (!statSync(file).isFile()) throw new CommandLineError('--since needs the backup in a regular file, not a pipe')
  }

  return { file: resolve(file), nextOrder, since }
}

async function restoreToDirectory(request: RestoreRequest, dataDirectory: string, replicas: number): Promise<void> {
  enterDataDirectory(await prepareDataDirectory(dataDirectory))

  const messages = await fillReplicaDirectories(dataDirectory, replicas, async target => {
    // The settings come before the logs, so that an interrupted restore leaves no shop that is open to anyone.
    const restored = await streamBackup(request, dataDirectory, target, '')
    return [...restored.messages, ...(await restoreLocalFiles(restored, dataDirectory)), ...explainPause(restored)]
  })

  // A restored replica has no Raft state yet, so it can't vote. Recovery writes that state and syncs the replicas.
  const exitCode = await runRecovery(dataDirectory, replicas, { quiet: true })
  if (exitCode === exitCodes.ok) printSummary(messages, formatShopCommand(dataDirectory, 'up'))
  else process.exitCode = exitCodes.failed
}

/** Orders and records go to the database. The data directory is used only for settings that are in local files. */
async function restoreToDatabase(
  request: RestoreRequest,
  databaseUrl: string,
  { dataDirectory, hasShop }: { dataDirectory: string; hasShop: boolean },
): Promise<void> {
  const restored = await fillDatabase(databaseUrl, target =>
    streamBackup(request, dataDirectory, target, ' to the database'),
  )
  const { messages, trailer, needsStoreFiles } = restored
  const { access, secrets } = trailer
  const hasLocalFiles = access?.isClosed || access?.tokens || secrets || needsStoreFiles

  let startCommand: string
  if (!hasLocalFiles) {
    if (access === undefined) messages.push(legacyBackupWarning)
    startCommand = formatShopCommand('NEW-DIR', 'up')
  } else if (hasShop) {
    const advice = 'copy any tokens.json, hooks.json and store/ to the new directory yourself'
    messages.push(`${dataDirectory} already contains a shop; ${advice}`)
    startCommand = formatShopCommand('NEW-DIR', 'up --orders token')
  } else {
    messages.push(...(await restoreLocalFiles(restored, await prepareDataDirectory(dataDirectory))))
    startCommand = formatShopCommand(dataDirectory, 'up')
  }

  printSummary([...messages, ...explainPause(restored)], `${startCommand} --database URL`)
}

/** Restores the state that isn't in records, unless the data directory has its own. Returns messages to print. */
async function restoreLocalFiles(restored: RestoredBackup, dataDirectory: string): Promise<string[]> {
  const { trailer, store, needsStoreFiles, isPaused } = restored
  if (isPaused) await saveLocation(dataDirectory, unconfirmedLocation)

  const isStoreInstalled = await store.install(dataDirectory)
  const isStoreLost = needsStoreFiles && !hasStoreFiles(dataDirectory)

  return [
    ...(await restoreSecrets(trailer.secrets, dataDirectory, { isStoreInstalled })),
    ...(await restoreAccessSettings(trailer.access, dataDirectory, { isStoreLost })),
  ]
}

function explainPause({ isPaused }: RestoredBackup): string[] {
  return isPaused ? [pauseMessage] : []
}

function printSummary(messages: readonly string[], startCommand: string): void {
  console.log(`${messages.join('\n')}\nstart the shop with: ${startCommand}`)
}

/** Streams the restored log and its bodies to `target`, and stages the files of the online store. */
async function streamBackup(
  request: RestoreRequest,
  dataDirectory: string,
  target: RestoreTarget,
  destinationSuffix: string,
): Promise<RestoredBackup> {
  const { file, since } = request
  const store = new StagedStore(localFilePath(dataDirectory, 'restoreStaging'))

  // When archiving, this first read only validates the backup.
  const fullLog = new BackupLog()
  const trailer = await readBackup(file, fullLog, {
    writeBody: since === undefined ? target.writeBody : async () => {},
    writeLog: since === undefined ? target.writeLog : async () => {},
    appendToStoreFile: (name, bytes) => store.append(name, bytes),
  })

  const legacyStoreFile = `${file}.store`
  const hasLegacyStore = !trailer.isSelfContained && existsSync(legacyStoreFile)
  const storeMessages = hasLegacyStore ? await store.readLegacyFile(legacyStoreFile) : []
  const needsStoreFiles = hasLegacyStore || (trailer.access?.hasStore === true && !fullLog.records.hasStoreSettings)

  const log = since === undefined ? fullLog : await writeArchivedLog(file, since, fullLog, target)
  const plan = await planRestore(log.records, trailer, { dataDirectory, hasStoreFiles: store.isComplete })
  await target.writeLog(appendRecordChanges(log, plan.recordChanges))

  const { lines, nextOrder } = buildPostRestoreEntries(log, trailer, request.nextOrder)
  await target.writeLog(lines)

  const numberingHint = request.nextOrder === null ? explainDefaultNumbering(log, nextOrder) : ''
  const messages = [
    describeRestoredOrders(log) + destinationSuffix,
    `the next order gets number ${nextOrder}${numberingHint}`,
  ]
  if (since !== undefined) {
    messages.push(
      `orders archived: ${fullLog.orders - log.orders}; keep the backup, which has the sales before ${since}`,
    )
  }
  messages.push(...storeMessages, ...plan.messages)

  return { messages, trailer, store, needsStoreFiles, isPaused: plan.isPaused }
}

async function writeArchivedLog(
  file: string,
  since: string,
  fullLog: BackupLog,
  target: RestoreTarget,
): Promise<BackupLog> {
  const log = new BackupLog()
  const archivedLog = archiveOrdersBefore(file, since, fullLog.records, target.writeBody)
  for await (const lines of archivedLog) await target.writeLog(log.consume(lines))

  return log
}

function describeRestoredOrders({ orders, lastOrderAt }: BackupLog): string {
  const hasTimestamp = lastOrderAt !== 0
  const latest = hasTimestamp ? ` (latest: ${new Date(lastOrderAt).toISOString()})` : ''
  return `restored ${orders} ${orders === 1 ? 'order' : 'orders'}${latest}`
}

function explainDefaultNumbering(log: BackupLog, nextOrder: number): string {
  const skipsNumbers = nextOrder > log.lastOrderNumber + 1
  return skipsNumbers
    ? ', because orders placed after the backup may have used lower numbers; override with --next-number N'
    : '; if orders were placed after the backup, restore it again with a higher --next-number N'
}

/** When run as root, gives the restored files to the shop's Unix user. The `existingFiles` keep their owner. */
function chownRestoredFiles(dataDirectory: string, existingFiles: readonly string[] | null): void {
  if (process.getuid?.() !== 0 || !isDirectory(dataDirectory)) return

  // Prefer the systemd service's user. Otherwise, use the owner of the data directory, or of its parent if it's new.
  const serviceUser = findInstalledUnit(dataDirectory)?.user
  const { uid, gid } = statSync(existingFiles === null ? dirname(dataDirectory) : dataDirectory)
  const owner = serviceUser === undefined ? `${uid}:${gid}` : `${serviceUser}:`

  const newPaths = readdirSync(dataDirectory)
    .filter(name => !existingFiles?.includes(name))
    .map(name => join(dataDirectory, name))
  execFileSync('chown', [owner, dataDirectory])
  if (newPaths.length > 0) execFileSync('chown', ['-Rh', owner, ...newPaths])
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
}
