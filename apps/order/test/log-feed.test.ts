import { EventEmitter } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { encodeLogEvent, systemClock } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { FakeClock } from '../../../packages/contract/test/fake-clock.ts'
import { waitFor } from '../../../test/support/wait.ts'
import { realDisk } from '../src/log/disk.ts'
import { LogFeed, logHeartbeatMs } from '../src/log/log-feed.ts'
import { createLogEntry, LogFile } from '../src/log/log-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'bazaar-feed-'))
t.teardown(() => rmSync(folder, { recursive: true }))

/** A log on disk whose memory is short, so that what was read is soon overwritten, and its feed over HTTP. */
async function startFeed(t: Test) {
  const logFile = new LogFile(await realDisk.open(join(folder, 'log.jsonl')), null, {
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
  const socketPath = join(folder, 'feed.sock')
  await new Promise<void>(resolve => server.listen(socketPath, resolve))
  t.teardown(() => {
    feed.close()
    server.closeAllConnections()
    server.close()
    logFile.close()
  })

  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    request({ socketPath }, resolve).on('error', reject).end()
    feed.scheduleFlush()
  })

  return { logFile, feed, answer }
}

t.test('a reader that pauses gets the lines as they were committed, however much is appended meanwhile', async t => {
  const lines: string[] = []
  const { logFile, feed, answer } = await startFeed(t)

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
  answer.setEncoding('latin1')
  answer.on('data', (chunk: string) => {
    received += chunk
  })
  await append(10_000)
  await waitFor('the reader is served', () => received.length > 10_000)
  answer.pause()

  for (let batch = 0; batch < 60; batch++) {
    await append(400)
    await new Promise(resolve => setImmediate(resolve))
    if (batch % 20 === 10) answer.resume()
    if (batch % 20 === 11) answer.pause()
  }

  answer.resume()
  const sent = lines.join('')

  // Between them stand heartbeats: empty lines.
  const withoutBeats = () => received.split('\n').filter(Boolean).join('\n')
  await waitFor('all has come', () => withoutBeats().length >= sent.length - 1)
  t.ok(`${withoutBeats()}\n` === sent, `${lines.length} lines are those of the log`)
})

t.test('a reader that takes no more is sent no more, not even a heartbeat, until it does', async t => {
  const log = {
    appliedIndex: 1,
    getBatchEnd: (_from: number, to: number) => to,
    readLines: (from: number, to: number) => Buffer.from(`${from}-${to}\n`),
  }
  const timers: (() => void)[] = []

  const elapse = () => {
    for (const fire of timers.splice(0)) fire()
  }

  const clock = { now: () => 0, setTimer: (fire: () => void) => timers.push(fire), clearTimer: () => {} }
  const feed = new LogFeed(log, clock)
  const sent: string[] = []
  const response = new EventEmitter()
  Object.assign(response, { write: (bytes: Buffer | string) => sent.push(String(bytes)) === 0, end: () => {} })
  feed.subscribe(response as ServerResponse, 0)
  t.strictSame(sent, ['1-1\n'])

  log.appliedIndex = 3
  feed.scheduleFlush()
  elapse()
  t.strictSame(sent, ['1-1\n'])

  response.emit('drain')
  t.strictSame(sent, ['1-1\n', '2-3\n'])
  feed.close()
})

t.test('the next reader gets new lines, though the last one left while lines were about to be sent', async t => {
  const log = {
    appliedIndex: 0,
    getBatchEnd: (_: number, to: number) => to,
    readLines: (_: number, to: number) => Buffer.from(`${to}\n`),
  }
  const clock = new FakeClock()
  const feed = new LogFeed(log, clock)
  const sent: string[] = []

  const join = () => {
    const response = Object.assign(new EventEmitter(), {
      write: (bytes: Buffer) => sent.push(String(bytes)),
      end: () => {},
    })
    feed.subscribe(response as unknown as ServerResponse, 0)

    return response
  }

  const first = join()
  await clock.advance(logHeartbeatMs - 0.5)
  feed.scheduleFlush()
  first.emit('close')
  await clock.advance(logHeartbeatMs)
  join()
  log.appliedIndex = 1
  feed.scheduleFlush()
  await clock.advance(100)
  t.strictSame(sent, ['1\n'])
  feed.close()
})
