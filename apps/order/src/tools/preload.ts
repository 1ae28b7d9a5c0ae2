import { copyFile } from 'node:fs/promises'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { encodeLogEvent, LineCursor, type LogEvent } from '@bazaar/contract'
import { Ledger } from '../domain/ledger.ts'
import { realDisk } from '../log/disk.ts'
import { createLogEntry } from '../log/log-file.ts'
import { openReplicaFiles } from '../raft-log/recovery.ts'

/**
 * `node preload.js --data FOLDER --orders N [--replicas 3]` quickly adds N orders to the logs of a stopped shop, for benchmarks.
 * Each order buys one unit, cycling through the products, which are restocked as needed.
 */

const entriesPerFlush = 20_000
const stockQuantity = 1_000_000

type Replica = Awaited<ReturnType<typeof open>>

async function open(data: string, name: string, replicas: number) {
  const newLedger = (): Ledger => new Ledger(index => logFile.read(index, index), 1)
  let ledger = newLedger()
  const { logPath, logFile, stateFile } = await openReplicaFiles(join(data, name), {
    replicaCount: replicas,
    stateMachine: { apply: line => ledger.apply(line), reset: () => (ledger = newLedger()) },
    getTimestamp: () => String(Date.now()),
    warn: message => console.error(`${name}: ${message}`),
  })

  for (let index = ledger.appliedIndex + 1; index <= logFile.lastIndex; index++) {
    apply(ledger, logFile.read(index, index))
  }

  return { logPath, logFile, ledger, stateFile }
}

function apply(ledger: Ledger, lines: Buffer): void {
  const line = new LineCursor(lines)
  while (line.next()) ledger.apply(line)
}

async function append({ logFile, ledger }: Replica, orders: number): Promise<void> {
  const names = ledger.listActiveProducts().map(({ name }) => name)
  if (names.length === 0) throw new Error('the log has no products: start the cluster once, then preload')

  const term = logFile.termRuns.at(-1)?.term ?? 1

  const add = (fact: LogEvent): void => {
    const entry = createLogEntry(logFile.lastIndex + 1, term, encodeLogEvent(fact))
    logFile.append([entry])
    apply(ledger, logFile.read(entry.index, entry.index))
  }

  for (let done = 0; done < orders; done++) {
    const name = names[done % names.length] as string
    const { price, quantity } = ledger.product(name) as { price: number; quantity: number }
    const number = ledger.orderCount + 1
    if (quantity < 10) add({ type: 'stock', name, quantity: stockQuantity, key: `preload-stock-${number}` })
    add({ type: 'buy', number, name, quantity: 1, price, key: `preload-${number}` })
    if (done % entriesPerFlush === 0) await logFile.flush()
  }

  await logFile.flush()
  await logFile.checkpoint()
}

/** Copies a log file and syncs it to disk, because the replica's state file will then declare these entries durable. */
async function copyDurably(from: string, to: string): Promise<void> {
  await copyFile(from, to)
  const file = await realDisk.open(to)
  await file.syncInBackground()
  file.close()
}

async function preload(data: string, orders: number, replicas: number): Promise<void> {
  const names = Array.from({ length: replicas }, (_, place) => `order-${place + 1}`)
  const opened = await Promise.all(names.map(name => open(data, name, names.length)))
  const longest = opened.reduce((one, other) => (other.logFile.lastIndex > one.logFile.lastIndex ? other : one))
  await append(longest, orders)

  const { logFile, ledger } = longest
  for (const { logPath, stateFile } of opened) {
    if (logPath !== longest.logPath) await copyDurably(longest.logPath, logPath)
    await stateFile.save({ voting: true, syncedBytes: logFile.syncedBytes, commitIndex: logFile.lastIndex })
  }

  console.log(JSON.stringify({ orders: ledger.orderCount, lastIndex: logFile.lastIndex, bytes: logFile.syncedBytes }))
}

const { values } = parseArgs({
  options: { data: { type: 'string' }, orders: { type: 'string' }, replicas: { type: 'string', default: '3' } },
})

const { data, orders, replicas } = values

if (data === undefined || !/^[1-9][0-9]*$/.test(orders ?? '') || !/^[1-9]$/.test(replicas)) {
  console.error('usage: preload --data FOLDER --orders N [--replicas 3]')
  process.exit(2)
}

await preload(data, Number(orders), Number(replicas)).catch(error => {
  // If a system call failed, for example on a full disk, its message is enough. Otherwise the stack is needed, too.
  console.error(error.syscall === undefined ? error : `bazaar: ${error.message}`)
  process.exitCode = 1
})
