import { once } from 'node:events'
import { appendFile, copyFile, link, readdir, rm, stat } from 'node:fs/promises'
import { createServer, type Server } from 'node:net'
import { basename, dirname, join } from 'node:path'
import {
  createDataLossEvents,
  decodeLogLine,
  encodeLogEvent,
  encodeLogLine,
  nextOrderNumberAfterDataLoss,
} from '@bazaar/contract'
import { claimSocket, removeStaleSocket, socketPath } from '@bazaar/data-directory'
import { ConfigError } from '@bazaar/service'
import { Ledger } from '../domain/ledger.ts'
import { openDiskFile, realDisk, UnsyncedFile } from '../log/disk.ts'
import { LogFile } from '../log/log-file.ts'
import { assertSupportedLogFormat } from '../log/replicated-log.ts'
import { openReplicaFiles, type StateFile } from '../raft-log/recovery.ts'

/**
 * `node recover-shop.js FOLDER REPLICAS [--accept-loss]` repairs a stopped shop that cannot elect a leader, because too many
 * replicas have lost data and may not vote. Each replica gets the newest surviving log and may vote again, in a new term.
 * That is safe because no replica is running, so no leader relies on a forgotten vote.
 *
 * If most logs are complete, the newest has every confirmed order (Raft paper, section 5.4.3). Otherwise orders may be lost, and
 * the repair needs `--accept-loss`.
 */

/** The readable part of a log: all lines before the first damaged line. */
interface Remains {
  readonly path: string
  readonly lastIndex: number
  readonly lastTerm: number
  /** The highest order number in the log; 0 if there is none. */
  readonly orders: number
}

interface Replica {
  readonly name: string
  readonly logPath: string
  readonly stateFile: StateFile
  readonly votes: boolean
  /** Whether the log still has every entry that this replica acknowledged to a leader. */
  readonly isWhole: boolean
  readonly log: Remains
  /** The log that reaches furthest, by term and index, among the current log and the files set aside by earlier repairs. */
  readonly newest: Remains
}

/** A file that ignores all writes. It lets `LogFile`, which repairs logs as it reads them, read a log without changing it. */
class UntouchedFile extends UnsyncedFile {
  override append(): void {}

  override write(): void {}

  override truncate(): void {}
}

/** Recovery raises the Raft term by this much, to get past any term stored on a disk that is missing now but may return. */
const termGap = 1_000_000

const timestamp = new Date().toISOString().replaceAll(':', '')

/** Checks that the shop is stopped, then binds its sockets so that it cannot start during the recovery. */
async function* claim(data: string, names: readonly string[]): AsyncGenerator<Server> {
  const refuse = (socket: string) => new ConfigError(`${socket.replace('.peer', '')} is running: stop the shop first`)
  for (const file of await readdir(data)) {
    if (!file.endsWith('.sock')) continue
    const socket = basename(file, '.sock')
    if (!(await removeStaleSocket(socketPath(data, socket)))) throw refuse(socket)
  }

  for (const socket of ['supervisor', ...names.map(name => `${name}.peer`)]) {
    const server = createServer()
    if (!(await claimSocket(server, socketPath(data, socket)))) throw refuse(socket)
    yield server
  }
}

/** Opens a replica's files in the same way as the replica does when it starts, which also repairs small damage. */
async function examine(data: string, name: string, replicas: number): Promise<Replica> {
  const { logPath, logFile, stateFile } = await openReplicaFiles(join(data, name), {
    replicaCount: replicas,
    stateMachine: { apply: line => assertSupportedLogFormat(decodeLogLine(line.text)), reset: () => {} },
    getTimestamp: () => timestamp,
    warn: () => {},
  })

  const log = remainsIn(logPath, logFile)
  logFile.close()
  const { voting: votes, commitIndex } = stateFile.state

  // A voting replica has a complete log. If the log has entries although `commitIndex` is 0, the state file was lost.
  // That log counts as complete too, which is wrong only if the replica was still catching up with a leader.
  const isWhole = votes || (commitIndex === 0 && log.lastIndex > 0)
  return { name, logPath, stateFile, votes, isWhole, log, newest: (await remainsAside(logPath)).reduce(newer, log) }
}

const newer = (one: Remains, other: Remains): Remains => (isNewer(other, one) ? other : one)

function describe({ name, votes, isWhole, log, newest }: Replica): string {
  const holds = ({ orders, lastIndex }: Remains) =>
    lastIndex === 0 ? 'an empty log' : `${orders} orders, up to entry ${lastIndex}`
  const aside = newest === log ? '' : `; ${holds(newest)}, in ${basename(newest.path)}`
  const doubt = isWhole || log.lastIndex === 0 ? '' : ' (perhaps not all that it had)'

  return `${name}: ${holds(log)}${doubt}, ${votes ? 'a vote' : 'no vote'}${aside}`
}

async function recoverShop(data: string, names: readonly string[], acceptLoss: boolean): Promise<string> {
  const replicas: Replica[] = []
  for (const name of names) replicas.push(await examine(data, name, names.length))
  for (const replica of replicas) console.log(describe(replica))
  const count = (test: (replica: Replica) => boolean): number => replicas.filter(test).length
  const isMajority = (members: number): boolean => members > names.length / 2
  if (isMajority(count(({ votes }) => votes))) return 'nothing to recover: a majority has a vote'

  const newest = replicas.map(replica => replica.newest).reduce(newer)
  if (newest.lastIndex === 0) throw new ConfigError('nothing can be recovered: all logs are empty')

  const whole = count(({ isWhole }) => isWhole)
  if (!isMajority(whole) && !acceptLoss) {
    throw new ConfigError(
      `the newest log has ${newest.orders} orders, but some confirmed orders may be missing: to be sure, most of the logs must be ` +
        `complete, and ${whole} of ${names.length} are known to be. To open the shop with the newest log, add --accept-loss`,
    )
  }

  // Deletes the catalog services' saved state, which may include orders that are lost now. They rebuild it from the log.
  for (const folder of await readdir(data)) {
    if (/^catalog-\d+$/.test(folder)) await rm(join(data, folder, 'catalog.json'), { force: true })
  }

  const term = termGap + Math.max(newest.lastTerm, ...replicas.map(({ stateFile }) => stateFile.state.term))
  const nextOrder = isMajority(whole) ? newest.orders + 1 : nextOrderNumberAfterDataLoss(newest.orders)
  const gap = isMajority(whole) ? '' : await linesAfterLoss(newest, term, nextOrder)

  // `gap` holds the entries that skip the numbers of lost orders. A log is replaced together with `gap` in one step,
  // so that the numbers stay skipped even if this program is killed and run again.
  for (const { logPath, log } of replicas) {
    if (isNewer(newest, log)) await replaceLog(logPath, newest, gap)
  }

  for (const { logPath, log } of replicas) {
    if (!isNewer(newest, log)) await appendFile(logPath, gap, { flush: true })
  }

  for (const { logPath, stateFile } of replicas) {
    await stateFile.save({ term, vote: null, voting: true, syncedBytes: (await stat(logPath)).size, commitIndex: 0 })
  }

  return `recovered: each replica has the log with ${newest.orders} orders, and a vote; the next order gets number ${nextOrder}`
}

/** Builds the log lines that make order numbers continue at `nextOrder`, so that the numbers of lost orders are not reused. */
async function linesAfterLoss({ path, lastIndex }: Remains, term: number, nextOrder: number): Promise<string> {
  const log = new LogFile(await openDiskFile(path, UntouchedFile))
  const ledger = new Ledger(index => log.read(index, index), 0)
  await log.recover(0, line => ledger.apply(line))
  log.close()

  const facts = createDataLossEvents(ledger.end, nextOrder)
  return facts.map((fact, at) => encodeLogLine(lastIndex + 1 + at, term, encodeLogEvent(fact))).join('')
}

/** When run as root, switches to the user who owns the replicas' folders, so that the shop can open the new files. */
async function becomeOwnerOf(data: string): Promise<void> {
  const replica = (await readdir(data)).findLast(name => /^order-\d+$/.test(name)) ?? ''
  const { uid, gid } = await stat(join(data, replica))
  if (process.getuid?.() !== 0 || uid === 0) return

  process.setgroups?.([gid])
  process.setgid?.(gid)
  process.setuid?.(uid)
}

const [data = '', replicas, acceptLoss] = process.argv.slice(2)
const claimed: Server[] = []

try {
  await becomeOwnerOf(data)
  const names = Array.from({ length: Number(replicas) }, (_, place) => `order-${place + 1}`)
  for await (const server of claim(data, names)) claimed.push(server)
  console.log(await recoverShop(data, names, acceptLoss !== undefined))
} catch (error) {
  const isForeseen = error instanceof ConfigError || (error as NodeJS.ErrnoException).syscall !== undefined
  console.error(isForeseen ? `bazaar: ${(error as Error).message}` : error)
  process.exitCode = 1
} finally {
  for (const server of claimed) {
    server.close()
    await once(server, 'close')
  }
}

function remainsIn(path: string, log: LogFile): Remains {
  const { lastIndex, lastTerm } = log
  return { path, lastIndex, lastTerm, orders: lastOrder(log) }
}

/** Reads the undamaged part of each log that an earlier repair renamed, such as `log.jsonl.corrupt-…`. Changes no file. */
async function remainsAside(logPath: string): Promise<Remains[]> {
  const names = (await readdir(dirname(logPath))).filter(name => name.startsWith(`${basename(logPath)}.`)).sort()
  const remains: Remains[] = []
  for (const name of names) {
    const path = join(dirname(logPath), name)
    const log = new LogFile(await openDiskFile(path, UntouchedFile))
    await log.recover(0, () => {})
    remains.push(remainsIn(path, log))
    log.close()
  }

  return remains
}

/** Whether the first log is newer than the second, compared as in an election (section 5.4.1 of the Raft paper). */
function isNewer(one: Remains, other: Remains): boolean {
  return one.lastTerm > other.lastTerm || (one.lastTerm === other.lastTerm && one.lastIndex > other.lastIndex)
}

/** Replaces a replica's log, in one step, by the good lines of another log plus `lastLines`. The old log is kept beside it. */
async function replaceLog(logPath: string, { path }: Remains, lastLines: string): Promise<void> {
  const copyPath = join(dirname(logPath), 'incoming.jsonl')
  try {
    await copyFile(path, copyPath)
    const copy = new LogFile(await realDisk.open(copyPath))
    await copy.recover(0, () => {})
    copy.close()
    await appendFile(copyPath, lastLines, { flush: true })
  } catch (error) {
    await rm(copyPath, { force: true })
    throw error
  }

  if ((await stat(logPath)).size > 0) await link(logPath, `${logPath}.replaced-${timestamp}`)
  await realDisk.rename(copyPath, logPath)
}

function lastOrder(log: LogFile): number {
  for (let index = log.lastIndex; index > 0; index--) {
    const entry = decodeLogLine(log.read(index, index).toString('latin1'))
    if (entry.type === 'restored') return entry.lastOrder
    // Skip changes to existing orders, which have `before`: only an entry that creates an order has the highest number.
    if ('number' in entry && !('before' in entry)) return entry.number
  }

  return 0
}
