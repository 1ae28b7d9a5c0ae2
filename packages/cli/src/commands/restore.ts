import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { formatShopCommand, getProcessNames, prepareDataDirectory } from '@bazaar/cluster'
import { isDateOrTimestamp, shopSettings } from '@bazaar/contract'
import { type BackupAccessSettings, legacyBackupWarning, restoreAccessSettings } from '../backup/access-settings.ts'
import { archiveOrdersBefore } from '../backup/archive.ts'
import { BackupLog, buildPostRestoreEntries, readBackup } from '../backup/backup-log.ts'
import { getStoreBackupPath, restoreStore } from '../backup/store-backup.ts'
import { projectRoot } from '../project-root.ts'
import { findInstalledUnit } from '../systemd/service-unit.ts'
import { type ChunkWriter, writeOutputAtomically } from '../terminal/atomic-output.ts'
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

interface RestoredLog {
  readonly messages: string[]
  readonly access: BackupAccessSettings | undefined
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

    try {
      if (database === '') await restoreToDirectory(request, dataDirectory, replicas)
      else await restoreToDatabase(request, database, { dataDirectory, hasShop })
    } finally {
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
  const { messages, access } = await writeReplicaLogs(request, dataDirectory, replicas)
  messages.push(...(await restoreSettingsFiles(request.file, access, dataDirectory)))

  // A restored replica has no Raft state yet, so it can't vote. Recovery writes that state and syncs the logs.
  const exitCode = await runRecovery(dataDirectory, replicas, { quiet: true })
  if (exitCode === exitCodes.ok) printSummary(messages, formatShopCommand(dataDirectory, 'up'))
  else process.exitCode = exitCodes.failed
}

/** Orders go to the database. The data directory is used only if the backup has tokens, access settings, or a store. */
async function restoreToDatabase(
  request: RestoreRequest,
  databaseUrl: string,
  { dataDirectory, hasShop }: { dataDirectory: string; hasShop: boolean },
): Promise<void> {
  const { messages, access } = await writeDatabaseLog(request, databaseUrl)
  const hasSettings =
    access?.isClosed || access?.hasStore || access?.tokens || existsSync(getStoreBackupPath(request.file))

  let startCommand: string
  if (!hasSettings) {
    if (access === undefined) messages.push(legacyBackupWarning)
    startCommand = formatShopCommand('NEW-DIR', 'up')
  } else if (hasShop) {
    messages.push(`${dataDirectory} already contains a shop; copy tokens.json and store/ to the new directory yourself`)
    startCommand = formatShopCommand('NEW-DIR', 'up --orders token')
  } else {
    messages.push(...(await restoreSettingsFiles(request.file, access, dataDirectory)))
    startCommand = formatShopCommand(dataDirectory, 'up')
  }

  printSummary(messages, `${startCommand} --database URL`)
}

/** Restores the online store, the access settings, and the tokens. Returns messages to print. */
async function restoreSettingsFiles(
  backupFile: string,
  access: BackupAccessSettings | undefined,
  dataDirectory: string,
): Promise<string[]> {
  await prepareDataDirectory(dataDirectory)
  const storeMessages = await restoreStore(backupFile, dataDirectory)
  const accessMessages = await restoreAccessSettings(access, backupFile, dataDirectory)
  return [...storeMessages, ...accessMessages]
}

function printSummary(messages: readonly string[], startCommand: string): void {
  console.log(`${messages.join('\n')}\nstart the shop with: ${startCommand}`)
}

/** Writes the backup's log to each replica's directory. If the backup is damaged, throws and changes nothing. */
async function writeReplicaLogs(
  request: RestoreRequest,
  dataDirectory: string,
  replicas: number,
): Promise<RestoredLog> {
  const preparedDirectory = enterDataDirectory(await prepareDataDirectory(dataDirectory))
  const tempFile = join(preparedDirectory, 'restoring.jsonl')
  const restored = await writeOutputAtomically(tempFile, write => streamRestoredLog(request, write, ''))

  try {
    for (const name of getProcessNames('order', replicas)) {
      mkdirSync(join(dataDirectory, name))
      copyFileSync(tempFile, join(dataDirectory, name, 'log.jsonl'))
    }
  } finally {
    rmSync(tempFile)
  }

  return restored
}

/** Writes the backup's log to an empty database. If the backup is damaged, throws and leaves the database empty. */
async function writeDatabaseLog(request: RestoreRequest, databaseUrl: string): Promise<RestoredLog> {
  const program = join(projectRoot, 'apps/order/dist/fill-database.js')
  const env = { ...process.env, BAZAAR_DATABASE: databaseUrl }
  const child = spawn(process.execPath, [program], { env, stdio: ['pipe', 'inherit', 'pipe'] })
  const stderr = text(child.stderr)
  const exited = once(child, 'exit')

  // A write error means that the child process has exited, and its stderr has the reason.
  child.stdin.on('error', () => {})
  const write: ChunkWriter = lines => new Promise(resolve => child.stdin.write(lines, () => resolve()))

  try {
    const restored = await streamRestoredLog(request, write, ' to the database')
    child.stdin.end()

    const [exitCode] = await exited
    if (exitCode !== 0) throw new CommandLineError((await stderr).trim().replace(/^bazaar: /, ''))
    return restored
  } finally {
    child.kill()
  }
}

/** Streams the restored log to `write`. Damage may only show after the last line, so discard the output on error. */
async function streamRestoredLog(
  request: RestoreRequest,
  write: ChunkWriter,
  destinationSuffix: string,
): Promise<RestoredLog> {
  const { file, since } = request

  // When archiving, this first read only validates the backup.
  const fullLog = new BackupLog()
  const trailer = await readBackup(file, fullLog, since === undefined ? write : async () => {})

  let log = fullLog
  if (since !== undefined) {
    log = new BackupLog()
    for await (const lines of archiveOrdersBefore(file, since)) await write(log.consume(lines))
  }

  const { lines, nextOrder } = buildPostRestoreEntries(log, trailer, request.nextOrder)
  await write(lines)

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

  return { messages, access: trailer.access }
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
