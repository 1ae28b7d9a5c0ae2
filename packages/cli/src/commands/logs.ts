import { closeSync, openSync, readdirSync, readSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectCluster } from '@bazaar/cluster'
import { localFilePath, pathExists } from '@bazaar/data-directory'
import { findUnitByPid } from '../systemd/systemctl.ts'
import { CommandLineError, dataOption, defineCommand, enterDataDirectory } from '../terminal/index.ts'

/** How much of the end of each log to show initially. */
const initialTailBytes = 16_384
const pollIntervalMs = 250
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
    const logDirectory = localFilePath(dataDirectory, 'processLogs')
    const names = selectLogs(logDirectory, args.name)

    const tails = names.map(name => {
      const prefix = names.length > 1 ? `${name}  ` : ''
      return createTail(join(logDirectory, name + logExtension), prefix)
    })
    printNewLines(tails)
    await printJournalHint(dataDirectory)

    while (args.follow) {
      await sleep(pollIntervalMs)
      printNewLines(tails)
    }
  },
})

/** Prints the lines of all logs in the order in which things happened. */
function printNewLines(tails: readonly (() => LogLine[])[]): void {
  const lines = tails.flatMap(readNewLines => readNewLines())
  for (const { text } of lines.sort((a, b) => a.time.localeCompare(b.time))) console.log(text)
}

/** Returns the requested log's name, or all names if none was requested. */
function selectLogs(logDirectory: string, requestedName: string | undefined): string[] {
  const files = pathExists(logDirectory) ? readdirSync(logDirectory).filter(file => file.endsWith(logExtension)) : []
  const names = files.map(file => file.slice(0, -logExtension.length)).sort()
  if (names.length === 0) throw new CommandLineError(`no logs found in ${logDirectory}`)

  if (requestedName === undefined) return names
  if (names.includes(requestedName)) return [requestedName]
  throw new CommandLineError(`unknown log ${JSON.stringify(requestedName)}; available logs: ${names.join(', ')}`)
}

async function printJournalHint(dataDirectory: string): Promise<void> {
  const cluster = connectCluster(dataDirectory)
  const status = await cluster.status().catch(() => null)
  const unit = status === null ? null : findUnitByPid(status.pid)
  if (unit !== null) console.error(`the output of bazaar up is in the journal: journalctl --unit ${unit}`)
}

/** Returns a function that reads a file's new lines. Like `tail -F`, it follows the file across log rotation. */
function createTail(path: string, prefix: string): () => LogLine[] {
  const initialStats = statSync(path)
  let inode = initialStats.ino
  let offset = Math.max(0, initialStats.size - initialTailBytes)

  // Reading may start in the middle of a line. If so, an ellipsis marks the missing part.
  let partialLine = offset > 0 ? '…' : ''
  let time = ''

  return () => {
    const stats = statSync(path, { throwIfNoEntry: false })
    if (stats === undefined) return []

    const wasRotated = stats.ino !== inode || stats.size < offset
    if (wasRotated) offset = 0
    inode = stats.ino

    const bytes = Buffer.alloc(stats.size - offset)
    const fd = openSync(path, 'r')
    offset += readSync(fd, bytes, 0, bytes.length, offset)
    closeSync(fd)

    const lines = (partialLine + bytes).split('\n')
    partialLine = lines.pop() as string
    return lines.map(line => {
      time = timePattern.exec(line)?.[1] ?? time
      return { time, text: prefix + line }
    })
  }
}
