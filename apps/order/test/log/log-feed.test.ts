import { EventEmitter } from 'node:events'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import { join } from 'node:path'
import { encodeLogEvent, systemClock } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { ManualClock } from '../../../../packages/contract/test/manual-clock.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import { realDisk } from '../../src/log/disk.ts'
import { LogFeed, logHeartbeatMs } from '../../src/log/log-feed.ts'
import { createLogEntry, LogFile } from '../../src/log/log-file.ts'

const directory = createTempDirectory()

/** Serves a feed over HTTP from a log with a tiny cache, so that buffers it has returned are soon overwritten. */
async function startFeed(t: Test) {
  const logFile = new LogFile(await realDisk.open(join(directory, 'log.jsonl')), null, {
    minLines: 4,
    initialBytes: 1 << 12,
  })
  const log = {
    get appliedIndex() {
      return logFile.lastIndex
    },
    getBatchEnd: (from: number, to: number) => logFile.getBatchEnd(from, to),
    readLines: (from: number, to: number) => logFile.read(from, to),
  }

  const feed = new LogFeed(log, systemClock)
  const server = createServer((_, response) => feed.subscribe(response, 0))
  const socketPath = join(directory, 'feed.sock')
  await new Promise<void>(resolve => server.listen(socketPath, resolve))
  t.teardown(() => {
    feed.close()
    server.closeAllConnections()
    server.close()
    logFile.close()
  })

  const stream = await new Promise<IncomingMessage>((resolve, reject) => {
    request({ socketPath }, resolve).on('error', reject).end()
    feed.scheduleFlush()
  })

  return { logFile, feed, stream }
}

t.test('a subscriber that pauses gets the committed lines intact, however much is appended meanwhile', async t => {
  const lines: string[] = []
  const { logFile, feed, stream } = await startFeed(t)

  const append = async (count: number) => {
    const entries = Array.from({ length: count }, () => {
      const index = lines.length + 1
      const entry = createLogEntry(
        index,
        1,
        encodeLogEvent({ type: 'stock', name: 'Tux', quantity: index, key: `k${index}` }),
      )
      lines.push(Buffer.from(entry.bytes).toString('latin1', entry.start, entry.end))
      return entry
    })

    logFile.append(entries)
    await logFile.flush()
    feed.scheduleFlush()
  }

  let received = ''
  stream.setEncoding('latin1')
  stream.on('data', (chunk: string) => {
    received += chunk
  })
  await append(10_000)
  await waitFor('the subscriber to receive lines', () => received.length > 10_000)
  stream.pause()

  for (let batch = 0; batch < 60; batch++) {
    await append(400)
    await new Promise(resolve => setImmediate(resolve))
    if (batch % 20 === 10) stream.resume()
    if (batch % 20 === 11) stream.pause()
  }

  stream.resume()
  const sent = lines.join('')

  // Heartbeats appear between the lines as empty lines.
  const withoutHeartbeats = () => received.split('\n').filter(Boolean).join('\n')
  await waitFor('all lines to arrive', () => withoutHeartbeats().length >= sent.length - 1)
  t.ok(`${withoutHeartbeats()}\n` === sent, `all ${lines.length} lines match the log`)
})

t.test('a blocked subscriber is sent nothing, not even a heartbeat, until its connection drains', async t => {
  const log = {
    appliedIndex: 1,
    getBatchEnd: (_from: number, to: number) => to,
    readLines: (from: number, to: number) => Buffer.from(`${from}-${to}\n`),
  }
  const timers: (() => void)[] = []

  const fireTimers = () => {
    for (const fire of timers.splice(0)) fire()
  }

  const clock = { now: () => 0, setTimer: (fire: () => void) => timers.push(fire), clearTimer: () => {} }
  const feed = new LogFeed(log, clock)
  const sent: string[] = []
  const response = new EventEmitter()
  const writeAndBlock = (bytes: Buffer | string) => {
    sent.push(String(bytes))
    return false
  }
  Object.assign(response, { write: writeAndBlock, end: () => {} })
  feed.subscribe(response as ServerResponse, 0)
  t.strictSame(sent, ['1-1\n'])

  log.appliedIndex = 3
  feed.scheduleFlush()
  fireTimers()
  t.strictSame(sent, ['1-1\n'])

  response.emit('drain')
  t.strictSame(sent, ['1-1\n', '2-3\n'])
  feed.close()
})

t.test('a new subscriber gets new lines even if the previous one left while a flush was scheduled', async t => {
  const log = {
    appliedIndex: 0,
    getBatchEnd: (_: number, to: number) => to,
    readLines: (_: number, to: number) => Buffer.from(`${to}\n`),
  }
  const clock = new ManualClock()
  const feed = new LogFeed(log, clock)
  const sent: string[] = []

  const subscribe = () => {
    const response = Object.assign(new EventEmitter(), {
      write: (bytes: Buffer) => sent.push(String(bytes)),
      end: () => {},
    })
    feed.subscribe(response as unknown as ServerResponse, 0)

    return response
  }

  const first = subscribe()
  await clock.advance(logHeartbeatMs - 0.5)
  feed.scheduleFlush()
  first.emit('close')
  await clock.advance(logHeartbeatMs)
  subscribe()
  log.appliedIndex = 1
  feed.scheduleFlush()
  await clock.advance(100)
  t.strictSame(sent, ['1\n'])
  feed.close()
})

t.test('a stalled replica sends what it has, and then ends its streams instead of sending heartbeats', async t => {
  const log = { appliedIndex: 1, isStalled: false, getBatchEnd: () => 1, readLines: () => Buffer.from('line\n') }
  const clock = new ManualClock()
  const feed = new LogFeed(log, clock)
  const sent: string[] = []
  const methods = { write: (bytes: Buffer) => sent.push(String(bytes)), end: () => sent.push('end') }
  feed.subscribe(Object.assign(new EventEmitter(), methods), 0)

  await clock.advance(logHeartbeatMs)
  log.isStalled = true
  await clock.advance(3 * logHeartbeatMs)
  t.strictSame(sent, ['line\n', '\n', 'end'])
})
