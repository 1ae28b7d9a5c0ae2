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
import {
  CommandLineError,
  createSettingOptions,
  defineCommand,
  exitCodes,
  parseSettingOptions,
  stringOption,
} from '../terminal/command.ts'
import { dataOption, enterDataDirectory, parseIntegerOption, resolveDataDirectory } from '../terminal/options.ts'
import { type ChunkWriter, writeOutputAtomically } from './backup.ts'
import { runRecovery } from './recover.ts'
import { findInstalledUnit } from './service.ts'

const { replicas, database } = shopSettings

const settings = {
  replicas,
  database: { ...database, help: 'restore into this PostgreSQL database, which must be empty' },
}

const orderNumberMax = 1e12

export const restoreCommand = defineCommand({
  meta: { name: 'restore', description: 'Makes a new shop from a copy that bazaar backup has made.' },
  args: {
    file: { type: 'positional', description: 'the file with the copy' },
    ...dataOption,
    ...createSettingOptions(settings),
    nextNumber: stringOption(
      'N',
      'the number of the next order; without this option, restore skips some numbers, because customers may already have orders with them',
    ),
    since: stringOption(
      'DAY',
      'leave out the orders that were finished before this day, such as 2026-01-01; those stay that are held, not packed, owed money, or changed since or within the last 24 hours',
    ),
  },
  async run({ args }) {
    process.umask(0o077)
    const { nextNumber, since } = args
    const nextOrder = nextNumber === undefined ? null : parseIntegerOption('next-number', nextNumber, 1, orderNumberMax)
    if (since !== undefined && (since.includes('T') || !isDateOrTimestamp(since) || !statSync(args.file).isFile())) {
      throw new CommandLineError(
        `--since needs a day such as 2026-01-01, and a copy that is no pipe, got ${JSON.stringify(since)}`,
      )
    }

    const copy = { file: resolve(args.file), nextOrder, since }
    const { replicas, database } = parseSettingOptions(settings, args)
    const data = resolveDataDirectory(args.data)
    const before = statSync(data, { throwIfNoEntry: false })?.isDirectory() ? readdirSync(data) : null
    const taken = before?.find(name => /^(order|catalog)-\d+$/.test(name))
    const isInFiles = database === ''
    if (taken && isInFiles) throw new CommandLineError(`${data} has a shop already (${taken}): choose another folder`)

    try {
      const { access, report } = isInFiles
        ? await restoreToFolder(copy, data, replicas)
        : await restoreToDatabase(copy, database)
      const isNeeded =
        isInFiles || access?.isClosed || access?.hasStore || access?.tokens || existsSync(getStoreBackupPath(copy.file))
      let start = formatShopCommand('NEW-FOLDER', isNeeded ? 'up --orders token' : 'up')
      if (!isNeeded && access === undefined) report.push(legacyBackupWarning)

      if (isNeeded && taken) {
        report.push(`${data} has a shop: copy tokens.json and store/ into the new folder yourself`)
      } else if (isNeeded) {
        await prepareDataDirectory(data)
        report.push(...(await restoreStore(copy.file, data)), ...(await restoreAccessSettings(access, copy.file, data)))
        start = formatShopCommand(data, 'up')
      }

      // A restored replica has no Raft state yet, so it may not vote. `runRecovery` writes that state and syncs the logs.
      if (isInFiles && (await runRecovery(data, replicas, { quiet: true })) !== 0) process.exitCode = exitCodes.failed
      else console.log(`${report.join('\n')}\nstart the shop with: ${start}${isInFiles ? '' : ' --database URL'}`)
    } finally {
      handOver(data, before)
    }
  },
})

/** If run as root, chowns the restored files to the shop's Unix account. Files that existed `before` keep their owner. */
function handOver(data: string, before: readonly string[] | null): void {
  if (process.getuid?.() !== 0 || !statSync(data, { throwIfNoEntry: false })?.isDirectory()) return

  const { uid, gid } = statSync(before === null ? dirname(data) : data)
  const user = findInstalledUnit(data)?.user
  const made = readdirSync(data).flatMap(name => (before?.includes(name) ? [] : join(data, name)))
  const owner = user === undefined ? `${uid}:${gid}` : `${user}:`
  execFileSync('chown', [owner, data])
  if (made.length > 0) execFileSync('chown', ['-Rh', owner, ...made])
}

interface Copy {
  readonly file: string
  readonly nextOrder: number | null
  readonly since: string | undefined
}

interface Restored {
  readonly report: string[]
  readonly access: BackupAccessSettings | undefined
}

/** Writes the backup's log into each replica's folder. If the backup is damaged, throws and changes nothing. */
async function restoreToFolder(copy: Copy, data: string, replicas: number): Promise<Restored> {
  const path = join(enterDataDirectory(await prepareDataDirectory(data)), 'restoring.jsonl')
  const restored = await writeOutputAtomically(path, write => writeLog(copy, write, ''))
  try {
    for (const name of getProcessNames('order', replicas)) {
      mkdirSync(join(data, name))
      copyFileSync(path, join(data, name, 'log.jsonl'))
    }
  } finally {
    rmSync(path)
  }

  return restored
}

/** Writes the backup's log into an empty database. If the backup is damaged, throws and leaves the database empty. */
async function restoreToDatabase(copy: Copy, database: string): Promise<Restored> {
  const program = join(projectRoot, 'apps/order/dist/fill-database.js')
  const env = { ...process.env, BAZAAR_DATABASE: database }
  const writer = spawn(process.execPath, [program], { env, stdio: ['pipe', 'inherit', 'pipe'] })
  const complaint = text(writer.stderr)
  const ended = once(writer, 'exit')

  // Ignores write errors: they mean that the child process has exited, and it prints the reason itself.
  writer.stdin.on('error', () => {})
  const write: ChunkWriter = lines => new Promise(resolve => writer.stdin.write(lines, () => resolve()))
  try {
    const restored = await writeLog(copy, write, ' to the database')
    writer.stdin.end()
    const [status] = await ended
    if (status !== 0) throw new CommandLineError((await complaint).trim().replace(/^bazaar: /, ''))

    return restored
  } finally {
    writer.kill()
  }
}

/** Streams the restored log to `write`. A damaged backup can throw after the last line, so discard the output on an error. */
async function writeLog(
  { file, nextOrder: wanted, since }: Copy,
  write: ChunkWriter,
  place: string,
): Promise<Restored> {
  const whole = new BackupLog()
  const seal = await readBackup(file, whole, since === undefined ? write : async () => {})
  const log = since === undefined ? whole : new BackupLog()
  if (since !== undefined) for await (const lines of archiveOrdersBefore(file, since)) await write(log.consume(lines))
  const { lines, nextOrder } = buildPostRestoreEntries(log, seal, wanted)
  await write(lines)

  const gap = ': customers may have lower ones, from orders after the copy; --next-number N chooses another number'
  const noGap = '; if customers have higher ones, from orders after the copy, restore it with --next-number N'
  const until = log.lastOrderAt === 0 ? '' : `, the last of ${new Date(log.lastOrderAt).toISOString()}`
  const report = [
    `restored ${log.orders} ${log.orders === 1 ? 'order' : 'orders'}${until}${place}`,
    `the next order gets number ${nextOrder}${wanted !== null ? '' : lines.length > 0 ? gap : noGap}`,
  ]

  if (since !== undefined) {
    report.push(`put away: ${whole.orders - log.orders}; keep the copy, which has the sales before ${since}`)
  }

  return { report, access: seal.access }
}
