import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createReadStream, existsSync, readdirSync, statSync } from 'node:fs'
import { copyFile, mkdir, open, rm } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { commandFor, namesOf, prepareDataFolder } from '@bazaar/cluster'
import { LineSplitter, logLineBytesMax, shopSettings } from '@bazaar/contract'
import { root } from '../root.ts'
import { CommandLineError, defineCommand, exitStatus, option, settingOptions, settingValues } from '../terminal/command.ts'
import { dataFolder, dataOption, enterDataFolder, integerOption, notWritten } from '../terminal/option-values.ts'
import { type CopiedAccess, restoreAccess } from './access-copy.ts'
import { BadLineError, CopiedLog, type CopySeal, linesAfterCopy, readSeal } from './copied-log.ts'
import { runRecovery } from './recover.ts'
import { installedUnit } from './service.ts'
import { fileBeside, restoreStore } from './store-copy.ts'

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
    ...settingOptions(settings),
    nextNumber: option(
      'N',
      'the number of the next order; without this option, restore skips some numbers, because customers may already have orders with them',
    ),
  },
  async run({ args }) {
    process.umask(0o077)
    const { nextNumber } = args
    const nextOrder = nextNumber === undefined ? null : integerOption('next-number', nextNumber, 1, orderNumberMax)
    const copy = { file: resolve(args.file), nextOrder }
    const { replicas, database } = settingValues(settings, args)
    const data = dataFolder(args.data)
    const before = statSync(data, { throwIfNoEntry: false })?.isDirectory() ? readdirSync(data) : null
    const taken = before?.find(name => /^(order|catalog)-\d+$/.test(name))
    if (taken !== undefined && database === '') {
      throw new CommandLineError(`${data} has a shop already (${taken}): choose another folder`)
    }
    try {
      const restored = database === '' ? await restoreToFolder(copy, data, replicas) : await restoreToDatabase(copy, database)
      const { access } = restored
      // With a database, the data folder is needed only for what is not in the log.
      const needsFolder =
        database === '' || access?.isClosed || access?.hasStore || access?.tokens || existsSync(fileBeside(copy.file))
      const hasFolder = needsFolder && taken === undefined
      if (hasFolder) await prepareDataFolder(data)
      const notes = hasFolder ? [...(await restoreStore(copy.file, data)), ...(await restoreAccess(access, data))] : []
      if (needsFolder && !hasFolder)
        notes.push(`${data} has a shop: copy tokens.json, orders-setting and store/ of the old shop yourself`)
      if (database === '' && (await runRecovery(data, replicas, { quiet: true })) !== 0) {
        process.exitCode = exitStatus.failed
        return
      }
      const start = hasFolder ? commandFor(data, 'up') : commandFor('NEW-FOLDER', needsFolder ? 'up --orders token' : 'up')
      report(restored, database === '' ? '' : ' to the database', notes)
      console.log(`start the shop with: ${start}${database === '' ? '' : ' --database URL'}`)
    } finally {
      handOver(data, before)
    }
  },
})

/**
 * If root has restored the copy, gives the new files to the user who runs the shop: the user of the service, or else the owner of
 * the data folder or of the folder above it. `before` is what the data folder had before; null if it is new.
 */
function handOver(data: string, before: readonly string[] | null): void {
  if (process.getuid?.() !== 0 || !statSync(data, { throwIfNoEntry: false })?.isDirectory()) return
  const { uid, gid } = statSync(before === null ? dirname(data) : data)
  const user = installedUnit(data)?.user
  const made = readdirSync(data).flatMap(name => (before?.includes(name) ? [] : join(data, name)))
  const owner = user === undefined ? `${uid}:${gid}` : `${user}:`
  execFileSync('chown', [owner, data])
  if (made.length > 0) execFileSync('chown', ['-Rh', owner, ...made])
}

interface Copy {
  readonly file: string
  /** The number that the next order is to get, or null if the person has not chosen one. */
  readonly nextOrder: number | null
}

interface Restored {
  readonly orders: number
  /** When the last order was placed, in ms since 1970; 0 if the copy does not say it. */
  readonly lastOrderAt: number
  readonly nextOrder: number
  /** A text that says why the next order gets this number. Empty if the person has chosen the number. */
  readonly why: string
  readonly access: CopiedAccess | undefined
}

function report({ orders, lastOrderAt, nextOrder, why }: Restored, place: string, notes: readonly string[]): void {
  const until = lastOrderAt === 0 ? '' : `, the last of ${new Date(lastOrderAt).toISOString()}`
  console.log(`restored ${orders} ${orders === 1 ? 'order' : 'orders'}${until}${place}`)
  console.log(`the next order gets number ${nextOrder}${why}`)
  for (const note of notes) console.log(note)
}

/** Gives each replica the log from the copy. If the copy is damaged, throws a `CommandLineError` and changes nothing. */
async function restoreToFolder(copy: Copy, data: string, replicas: number): Promise<Restored> {
  enterDataFolder(await prepareDataFolder(data))
  const path = join(data, 'restoring.jsonl')
  const into = await open(path, 'w', 0o600)
  try {
    const restored = await readCopy(copy, lines => into.writeFile(lines).catch(error => notWritten(path, error)))
    for (const name of namesOf('order', replicas)) {
      await mkdir(join(data, name), { recursive: true, mode: 0o700 })
      await copyFile(path, join(data, name, 'log.jsonl'))
      const log = await open(join(data, name, 'log.jsonl'), 'r+')
      await log.sync().finally(() => log.close())
    }
    return restored
  } finally {
    await into.close()
    await rm(path, { force: true })
  }
}

/** Writes the log into an empty database. If the copy is damaged, throws a `CommandLineError`, and the database stays empty. */
async function restoreToDatabase(copy: Copy, database: string): Promise<Restored> {
  const program = join(root, 'apps/order/dist/fill-database.js')
  const env = { ...process.env, BAZAAR_DATABASE: database }
  const writer = spawn(process.execPath, [program], { env, stdio: ['pipe', 'inherit', 'pipe'] })
  const complaint = text(writer.stderr)
  const ended = once(writer, 'exit')
  // Writing fails if the program has ended early. This error is ignored, because the program's own message says why.
  writer.stdin.on('error', () => {})
  try {
    const restored = await readCopy(copy, lines => new Promise(resolve => writer.stdin.write(lines, () => resolve())))
    writer.stdin.end()
    const [status] = await ended
    if (status !== 0) throw new CommandLineError((await complaint).trim().replace(/^bazaar: /, ''))
    return restored
  } finally {
    writer.kill()
  }
}

/** Checks the copy and passes its lines to `write`. If the copy is damaged, this may throw only after the last line. */
async function readCopy({ file, nextOrder: wanted }: Copy, write: (lines: Buffer) => Promise<void>): Promise<Restored> {
  const wrong = (why: string) => new CommandLineError(`${file} ${why}; nothing was restored`)
  const log = new CopiedLog()
  const splitter = new LineSplitter(logLineBytesMax)
  let seal: CopySeal | null = null
  try {
    for await (const chunk of createReadStream(file)) {
      const lines = splitter.pushBytes(chunk as Buffer)
      if (lines.length === 0) continue
      if (seal !== null) throw wrong('goes on behind its last line')
      const lastAt = lines.lastIndexOf('\n', -2) + 1
      seal = readSeal(lines.toString('latin1', lastAt))
      await write(takeAll(log, seal === null ? lines : lines.subarray(0, lastAt)))
    }
  } catch (error) {
    const { message } = error as Error
    const isDamaged = error instanceof BadLineError || message.startsWith('a line of the stream')
    if (isDamaged) throw wrong(log.lastIndex === 0 ? 'is no copy of a shop' : `is damaged: ${message}`)
    throw error
  }
  if (seal === null) throw wrong(log.lastIndex === 0 ? 'is no copy of a shop' : 'is not whole: its end is missing')
  const found = log.seal()
  if (found.sha256 !== seal.sha256 || found.entries !== seal.entries) {
    throw wrong(`is damaged: it has ${found.entries} entries that are not the ${seal.entries} it was made with`)
  }
  const { lines, nextOrder } = linesAfterCopy(log, seal, wanted)
  await write(lines)
  const gap = ': customers may have lower ones, from orders after the copy; --next-number N chooses another number'
  const noGap = '; if customers have higher ones, from orders after the copy, restore it with --next-number N'
  const why = wanted !== null ? '' : lines.length > 0 ? gap : noGap
  return { orders: log.orders, lastOrderAt: log.lastOrderAt, nextOrder, why, access: seal.access }
}

/** Like `take`, but throws `BadLineError` if any of the lines is bad, and not only if the first one is. */
function takeAll(log: CopiedLog, lines: Buffer): Buffer {
  const taken = log.take(lines)
  if (taken.length < lines.length) log.take(lines.subarray(taken.length))
  return taken
}
