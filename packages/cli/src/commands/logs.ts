import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectCluster, describeService, findUnits } from '@bazaar/cluster'
import { localFilePath, pathExists } from '@bazaar/data-directory'
import { CommandLineError, dataOption, defineCommand, enterDataDirectory, runProgram } from '@bazaar/terminal'
import { findUnitByPid } from '../systemd/unit-state.ts'
import { LogTail } from './log-tail.ts'

const pollIntervalMs = 250
const recentJournalLines = 100
const logExtension = '.log'

/** Matches the time in a process's JSON line, or at the start of a line from `bazaar up`. */
const timePattern = /^(?:\{"level":\d+,"time":")?(\d{4}-\d\d-\d\dT[\d:.]+Z)/

interface LogLine {
  /** An ISO timestamp. A line without one, such as part of a stack trace, has the time of the line before it. */
  time: string
  text: string
}

export const logsCommand = defineCommand({
  meta: { name: 'logs', description: 'Show recent logs from all processes, or from one.' },
  args: {
    name: {
      type: 'positional',
      optional: true,
      description: 'a process name such as order-1, catalog-1, or frontend-1, or up for the output of bazaar up -d',
    },
    ...dataOption,
    follow: { type: 'boolean', short: 'f', default: false, description: 'keep printing new log lines' },
  },
  async run({ args }) {
    const dataDirectory = enterDataDirectory(args.data)
    const units = await findUnits(dataDirectory)
    if (units !== null) return showJournal(selectLogs(units.processNames, args.name), args.follow)

    const logDirectory = localFilePath(dataDirectory, 'processLogs')
    const names = selectLogs(listLogs(logDirectory), args.name)

    const logs = names.map(name => {
      const tail = new LogTail(join(logDirectory, name + logExtension))
      const prefix = names.length > 1 ? `${name}  ` : ''
      return { tail, readNewLines: createLineReader(tail, prefix) }
    })
    const readers = logs.map(log => log.readNewLines)
    printNewLines(readers)
    await printJournalHint(dataDirectory)

    while (args.follow) {
      await sleep(pollIntervalMs)
      printNewLines(readers)
    }
    for (const { tail } of logs) tail.close()
  },
})

/** Prints the lines of all logs in the order in which things happened. */
function printNewLines(readers: readonly (() => LogLine[])[]): void {
  const lines = readers.flatMap(readNewLines => readNewLines())
  for (const { text } of lines.sort((a, b) => a.time.localeCompare(b.time))) console.log(text)
}

async function showJournal(processNames: readonly string[], follow: boolean): Promise<void> {
  const units = processNames.map(name => `--unit=bazaar-${name}`)
  const options = [`--lines=${recentJournalLines}`, follow ? '--follow' : '--no-pager']
  process.exitCode = await runProgram('journalctl', [...units, ...options])
}

function listLogs(logDirectory: string): string[] {
  const files = pathExists(logDirectory) ? readdirSync(logDirectory).filter(file => file.endsWith(logExtension)) : []
  const names = files.map(file => file.slice(0, -logExtension.length)).sort()
  if (names.length === 0) throw new CommandLineError(`no logs found in ${logDirectory}`)
  return names
}

/** Returns the requested log's name, or all names if none was requested. */
function selectLogs(names: string[], requestedName: string | undefined): string[] {
  if (requestedName === undefined) return names
  if (names.includes(requestedName)) return [requestedName]
  throw new CommandLineError(`unknown log ${JSON.stringify(requestedName)}; available logs: ${names.join(', ')}`)
}

async function printJournalHint(dataDirectory: string): Promise<void> {
  const cluster = connectCluster(dataDirectory)
  const status = await cluster.status().catch(() => null)
  const unit = status === null ? null : findUnitByPid(status.pid)
  if (unit !== null) console.error(`the output of bazaar up is in the journal: ${describeService(unit).logsCommand}`)
}

/** Returns a function that reads a log's new lines, each with its time and the prefix. */
function createLineReader(tail: LogTail, prefix: string): () => LogLine[] {
  let time = ''

  return () =>
    tail.readNewLines().map(line => {
      time = timePattern.exec(line)?.[1] ?? time
      return { time, text: prefix + line }
    })
}
