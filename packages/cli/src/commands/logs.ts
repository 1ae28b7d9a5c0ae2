import { closeSync, existsSync, openSync, readdirSync, readSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connectCluster } from '@bazaar/cluster'
import { CommandLineError, dataOption, defineCommand, enterDataDirectory } from '../terminal/index.ts'
import { findUnitByPid } from './service.ts'

/** How many bytes from the end of each log are shown at first. */
const shownBytes = 16_384
const lookMs = 250
const ending = '.log'

export const logsCommand = defineCommand({
  meta: { name: 'logs', description: 'Shows the latest messages of all processes, or of one.' },
  args: {
    name: {
      type: 'positional',
      optional: true,
      description: 'order-1 …, catalog-1 …, frontend-1, or up (of bazaar up -d)',
    },
    ...dataOption,
    follow: { type: 'boolean', short: 'f', default: false, description: 'go on and show new messages as they come' },
  },
  async run({ args }) {
    const data = enterDataDirectory(args.data)
    const folder = join(data, 'logs')
    const known = existsSync(folder) ? readdirSync(folder).filter(file => file.endsWith(ending)) : []
    const names = known.map(file => file.slice(0, -ending.length)).sort()
    if (names.length === 0) throw new CommandLineError(`there are no logs in ${folder}`)
    if (args.name !== undefined && !names.includes(args.name)) {
      throw new CommandLineError(`no log is called ${JSON.stringify(args.name)}: it is one of ${names.join(', ')}`)
    }

    const shown = args.name === undefined ? names : [args.name]
    const tails = shown.map(name => tailOf(join(folder, `${name}${ending}`), shown.length > 1 ? `${name}  ` : ''))
    for (const print of tails) print()
    const status = await connectCluster(data)
      .status()
      .catch(() => null)
    const unit = status && findUnitByPid(status.pid)
    if (unit !== null) console.error(`the messages of bazaar up are in the journal: journalctl --unit ${unit}`)

    while (args.follow) {
      await sleep(lookMs)
      for (const print of tails) print()
    }
  },
})

/** Like `tail -F`: returns a function that prints a log file's new lines, also after the file was rotated. */
function tailOf(path: string, prefix: string): () => void {
  let { ino: file, size: at } = statSync(path)
  at = Math.max(0, at - shownBytes)

  // Reading may begin in the middle of a line. `…` then stands for the missing part.
  let rest = at > 0 ? '…' : ''
  return () => {
    const found = statSync(path, { throwIfNoEntry: false })
    if (found === undefined) return

    if (found.ino !== file || found.size < at) at = 0
    file = found.ino
    const bytes = Buffer.alloc(found.size - at)
    const descriptor = openSync(path, 'r')
    at += readSync(descriptor, bytes, 0, bytes.length, at)
    closeSync(descriptor)

    const lines = (rest + bytes).split('\n')
    rest = lines.pop() as string
    for (const line of lines) console.log(prefix + line)
  }
}
