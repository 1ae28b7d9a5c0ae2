import { execFileSync } from 'node:child_process'
import { closeSync, constants, openSync, readSync, writeSync } from 'node:fs'
import { Socket } from 'node:net'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { waitFor } from '../../../test/support/wait.ts'
import { LogOutput } from '../src/log-output.ts'

const timeOf = (number: number): string => new Date(number * 1000).toISOString()
const entry = (number: number) => ({ level: 30, time: timeOf(number), name: 'order-1', msg: `line ${number}` })
const line = (number: number): string => `${JSON.stringify(entry(number))}\n`

/** Opens a pipe, and fills it with empty lines. */
function openFullPipe(t: Test): { readFd: number; writeFd: number } {
  const path = join(createTempDirectory(), 'pipe')
  execFileSync('mkfifo', [path])
  const readFd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
  const writeFd = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK)
  const fillPipe = () => {
    while (true) writeSync(writeFd, '\n'.repeat(64))
  }
  t.throws(fillPipe, { code: 'EAGAIN' })

  return { readFd, writeFd }
}

t.test('at most 100,000 lines wait for a stalled reader, and a warning takes the place of the oldest', async t => {
  const { readFd, writeFd } = openFullPipe(t)
  const output = new LogOutput(writeFd)
  const timers = t.capture(globalThis, 'setTimeout', setTimeout)
  for (let number = 1; number <= 100_001; number++) output.write(line(number))

  await waitFor('three retries', () => timers.calls.filter(({ args }) => args[1] === 20).length >= 3)
  for (let number = 100_002; number <= 102_001; number++) output.write(line(number))

  let received = ''
  const reader = new Socket({ fd: readFd, writable: false }).on('data', chunk => (received += chunk))
  await waitFor('the last line', () => received.endsWith(line(102_001)))
  closeSync(writeFd)
  // On macOS, a named pipe's reader isn't told that the writer has closed.
  reader.destroy()

  const lines = received.trim().split('\n')
  t.equal(lines.length, 100_002)
  t.strictSame(
    lines.slice(0, 3).map(text => JSON.parse(text)),
    [
      entry(1),
      { level: 40, time: timeOf(2001), name: 'order-1', msg: "dropped 2000 log lines that weren't read in time" },
      entry(2002),
    ],
  )
})

t.test('a flush writes the line that a full pipe has just refused, before the later ones', async t => {
  const { readFd, writeFd } = openFullPipe(t)
  t.teardown(() => {
    for (const fd of [readFd, writeFd]) closeSync(fd)
  })
  const buffer = Buffer.alloc(2 ** 21)
  const readPipe = (): string => buffer.toString('utf8', 0, readSync(readFd, buffer))

  const output = new LogOutput(writeFd)
  output.write(line(1))
  output.write(line(2))
  t.equal(readPipe().trim(), '')

  output.flushSync()
  t.equal(readPipe(), line(1) + line(2))
})
