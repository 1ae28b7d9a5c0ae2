import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, constants, openSync, writeSync } from 'node:fs'
import { Socket } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { waitFor } from '../../../test/support/wait.ts'
import { LogOutput } from '../src/log-output.ts'

t.test('at most 100,000 lines wait for a stalled reader, however often the write is retried', async t => {
  const path = join(createTempDirectory(), 'pipe')
  execFileSync('mkfifo', [path])
  const readFd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
  const writeFd = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK)
  const fillPipe = () => {
    while (true) writeSync(writeFd, '\n'.repeat(64))
  }
  t.throws(fillPipe, { code: 'EAGAIN' })

  const output = new LogOutput(writeFd)
  const timers = t.capture(globalThis, 'setTimeout', setTimeout)
  output.write('first\n')
  for (let count = 1; count < 100_000; count++) output.write('queued\n')
  output.write('last\n')

  await waitFor('three retries', () => timers.calls.filter(({ args }) => args[1] === 20).length >= 3)
  output.write('dropped\n')

  let received = ''
  const reader = new Socket({ fd: readFd, writable: false }).on('data', chunk => (received += chunk))
  await waitFor('the queued lines', () => received.includes('last\n'))
  output.flushSync()
  closeSync(writeFd)
  await once(reader, 'close')

  const lines = received.trim().split('\n')
  t.strictSame([lines.length, lines[0], lines.at(-1)], [100_001, 'first', 'last'])
})
