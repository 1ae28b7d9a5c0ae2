import { once } from 'node:events'
import { connect } from 'node:net'
import { join } from 'node:path'
import { encodeLogEvent, systemClock } from '@bazaar/contract'
import type { Message } from '@bazaar/raft'
import t, { type Test } from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import { createLogEntry } from '../../src/log/log-file.ts'
import { maxBytesPerBatch } from '../../src/log/replicated-log.ts'
import { encodeRaftMessage, MessageReader, UnixTransport } from '../../src/raft-log/transport.ts'

const maxEntries = 20

const makeLine = (index: number): string => {
  const payload = encodeLogEvent({ type: 'stock', name: 'Tux', quantity: index, key: `key-${index}` })
  const { bytes, start, end } = createLogEntry(index, 3, payload)
  return Buffer.from(bytes).toString('latin1', start, end)
}

const makeLines = (from: number, count: number) => Array.from({ length: count }, (_, i) => makeLine(from + i)).join('')

const makeAppendRequest = (prevIndex: number, count: number): Message => ({
  type: 'appendRequest',
  from: 1,
  to: 2,
  term: 3,
  prevIndex,
  prevTerm: 3,
  count,
  entries: [],
  commitIndex: prevIndex,
  round: 1,
})

/** Messages with various numbers of entries. `wire` is their encoding, and `expected` is what a reader returns. */
const sent = [0, 1, 2, 7, 0, maxEntries].map((count, i) => ({
  message: makeAppendRequest(100 * i, count),
  count,
  prevIndex: 100 * i,
}))

const wire = Buffer.concat(
  sent.map(({ message, count, prevIndex }) => encodeRaftMessage(message, Buffer.from(makeLines(prevIndex + 1, count)))),
)

/** Converts a message's entries to text, so that it can be compared. */
const toComparable = (message: Message) => {
  if (message.type !== 'appendRequest') return message
  const entries = message.entries.map(({ index, term, bytes, start, end }) => {
    return `${index} ${term} ${Buffer.from(bytes).toString('latin1', start, end)}`
  })

  return { prevIndex: message.prevIndex, count: message.count, entries }
}

const expected = sent.map(({ count, prevIndex }) => {
  const indexes = Array.from({ length: count }, (_, offset) => prevIndex + 1 + offset)
  return { prevIndex, count, entries: indexes.map(index => `${index} 3 ${makeLine(index)}`) }
})

function readChunks(reader: MessageReader, chunks: readonly Buffer[]) {
  return chunks.flatMap(chunk => reader.read(Buffer.from(chunk)).map(toComparable))
}

t.test('messages are parsed the same way wherever the stream is split', async t => {
  t.strictSame(readChunks(new MessageReader(), [wire]), expected)
  for (let splitOffset = 0; splitOffset <= wire.length; splitOffset++) {
    const actual = readChunks(new MessageReader(), [wire.subarray(0, splitOffset), wire.subarray(splitOffset)])
    if (JSON.stringify(actual) !== JSON.stringify(expected)) t.fail(`cut at byte ${splitOffset}`)
  }

  for (const length of [1, 2, 3, 64, 1000]) {
    const chunks = Array.from({ length: Math.ceil(wire.length / length) }, (_, i) =>
      wire.subarray(i * length, (i + 1) * length),
    )
    t.strictSame(readChunks(new MessageReader(), chunks), expected, `chunks of ${length} bytes`)
  }
})

t.test('complete messages are parsed in place, without copying', async t => {
  const reader = new MessageReader()
  for (const time of ['first', 'second']) {
    // Give the chunk its own memory, outside Node's buffer pool.
    const chunk = Buffer.from(Uint8Array.from(wire).buffer)
    const buffers = reader.read(chunk).flatMap(message => {
      return message.type === 'appendRequest' ? message.entries.map(({ bytes }) => bytes.buffer) : []
    })
    t.ok(buffers.length > 0 && buffers.every(buffer => buffer === chunk.buffer), `the ${time} chunk`)
  }
})

t.test('damaged, oversized, and unterminated messages are rejected', async t => {
  const message = encodeRaftMessage(makeAppendRequest(0, 3), Buffer.from(makeLines(1, 3)))
  const headerLength = message.indexOf('\n') + 1
  for (let i = headerLength; i < message.length; i++) {
    const damaged = Buffer.from(message)
    damaged[i] = (damaged[i] as number) ^ 1
    try {
      readChunks(new MessageReader(), [damaged])
      t.fail(`a bit flipped in byte ${i}`)
    } catch {}
  }

  t.throws(
    () =>
      readChunks(new MessageReader(2048), [encodeRaftMessage(makeAppendRequest(0, 20), Buffer.from(makeLines(1, 60)))]),
    /exceeds the limit/,
  )
  t.throws(() => readChunks(new MessageReader(), [Buffer.from('not a message\n')]), SyntaxError)
  const endless = new MessageReader()
  t.throws(() => {
    for (let length = 0; length < 2 * maxBytesPerBatch; length += 1000) endless.read(Buffer.alloc(1000, 'x'))
  }, /still unterminated/)
})

t.test('invalid and incomplete messages are rejected', async t => {
  const assertRejected = (message: object, expectedError: RegExp, lines = '') => {
    const bytes = Buffer.from(`${JSON.stringify(message)}\n${lines}`)
    t.throws(() => readChunks(new MessageReader(), [bytes]), expectedError, bytes.toString('latin1', 0, 80))
  }

  const valid = { ...makeAppendRequest(0, 0), bytes: 0 }
  t.equal(new MessageReader().read(Buffer.from(`${JSON.stringify(valid)}\n`)).length, 1)
  for (const type of [undefined, 'snapshotRequest', 'constructor'])
    assertRejected({ ...valid, type }, /unknown message type/)

  for (const name of ['from', 'to', 'term', 'prevIndex', 'prevTerm', 'count', 'commitIndex', 'round', 'bytes']) {
    for (const value of [undefined, null, '1', -1, 0.5, 2 ** 53]) {
      assertRejected({ ...valid, [name]: value }, new RegExp(`appendRequest\\.${name} must be`))
    }
  }

  // A negative length as long as the message itself would send a naive reader into an endless loop.
  const length = JSON.stringify({ ...valid, bytes: -100 }).length + 1
  assertRejected({ ...valid, bytes: -length }, /\.bytes must be/)
  assertRejected({ ...valid, count: 1 }, /expected 1 lines .* got 0/)
  assertRejected({ ...valid, bytes: makeLines(1, 2).length }, /expected 0 lines .* got 2/, makeLines(1, 2))

  const { entries, ...rest } = valid as typeof valid & { entries: unknown }
  assertShape(t, new MessageReader().read(Buffer.from(`${JSON.stringify(rest)}\n`)), [{ entries: { length: 0 } }])
})

t.test('a sender that is not in the cluster or addresses another replica is disconnected', async t => {
  const directory = createTempDirectory()
  const getSocketPath = (member: number): string => join(directory, `${member}.sock`)
  const transport = new UnixTransport({ id: 2, members: [1, 2], clock: systemClock, getSocketPath })
  const received: Message[] = []
  transport.onMessage = message => received.push(message)
  await transport.start()
  t.teardown(async () => {
    await transport.stop()
    await transport.releaseLock()
  })

  const sendMessage = async (envelope: { from: number; to: number }): Promise<void> => {
    const socket = connect(getSocketPath(2))
    socket.resume().end(encodeRaftMessage({ ...makeAppendRequest(0, 0), ...envelope }, Buffer.alloc(0)))
    await once(socket, 'close')
  }

  for (const envelope of [
    { from: 3, to: 2 },
    { from: 0, to: 2 },
    { from: 2, to: 2 },
    { from: 1, to: 1 },
  ]) {
    await sendMessage(envelope)
    t.equal(received.length, 0, `from ${envelope.from} to ${envelope.to}`)
  }

  await sendMessage({ from: 1, to: 2 })
  assertShape(t, received, [{ from: 1, to: 2 }])
})

/** Creates two replicas. The receiver only listens until the test starts it. */
async function createPair(t: Test) {
  const directory = createTempDirectory()
  const getSocketPath = (member: number): string => join(directory, `${member}.sock`)

  const createReplica = (id: number) => {
    const transport = new UnixTransport({ id, members: [1, 2], clock: systemClock, getSocketPath })
    const received: { count: number; lines: string }[] = []
    const connected = new Set<number>()

    const onMessage = (message: Message) => {
      if (message.type !== 'appendRequest') return
      const lines = message.entries.map(({ bytes, start, end }) =>
        Buffer.from(bytes.subarray(start, end)).toString('latin1'),
      )
      received.push({ count: message.count, lines: lines.join('') })
    }

    const start = () => {
      transport.onMessage = onMessage
      transport.onConnected = member => connected.add(member)
      return transport.start()
    }

    return { transport, received, connected, start }
  }

  const sender = createReplica(1)
  const receiver = createReplica(2)
  t.teardown(async () => {
    for (const { transport } of [sender, receiver]) {
      await transport.stop()
      await transport.releaseLock()
    }
  })

  await receiver.transport.acquireLock()
  await sender.start()
  await waitFor('a connection', () => sender.connected.has(2))
  return { sender, receiver, socket: getSocketPath(2) }
}

t.test('messages sent to a replica before it starts are delivered then, up to the buffer limit', async t => {
  const { sender, receiver } = await createPair(t)
  const lines = Buffer.from(makeLines(1, 400))
  const sentCount = Math.ceil((10 << 20) / lines.length)
  for (let message = 0; message < sentCount; message++) sender.transport.send(makeAppendRequest(0, 400), lines)
  await receiver.start()
  await waitFor('the last message', () => {
    sender.transport.send(makeAppendRequest(0, 0), Buffer.alloc(0))
    return receiver.received.at(-1)?.count === 0
  })

  const received = receiver.received.filter(({ count }) => count === 400).length
  t.ok(received > 0 && received < sentCount, `${received} of ${sentCount}`)
})

t.test('a client that does not speak the protocol is disconnected', async t => {
  const { receiver, socket } = await createPair(t)
  await receiver.start()
  const client = connect(socket)
  client.write('not a message\n')
  await once(client.resume(), 'close')
  t.strictSame(receiver.received, [])
})

t.test('long messages that wait for a full socket arrive intact', async t => {
  const { sender, receiver } = await createPair(t)
  await receiver.start()

  // This sends 1.7 MB at once, and a socket only takes a few hundred kilobytes.
  const counts = Array.from({ length: 40 }, (_, i) => [400, 1, 390][i % 3] as number)
  const texts = [1, 10_001].map(first => ({ first, text: makeLines(first, 400) }))
  for (const round of ['first', 'second']) {
    const expected = counts.map((count, i) => {
      const { first, text } = texts[i % 2] as (typeof texts)[0]
      const last = makeLine(first + count - 1)
      const lines = text.slice(0, text.indexOf(last) + last.length)
      sender.transport.send(makeAppendRequest(first - 1, count), Buffer.from(lines))

      return { count, lines }
    })

    await waitFor('all messages', () => receiver.received.length === counts.length)
    t.strictSame(receiver.received.splice(0), expected, `the ${round} time`)
  }
})

t.test('a replica accepts 64 connections, and closes the next one', async t => {
  const { receiver, socket } = await createPair(t)
  await receiver.start()

  // The sender has the first connection.
  const clients = Array.from({ length: 63 }, () => connect(socket).resume())
  await Promise.all(clients.map(client => once(client, 'connect')))
  await once(connect(socket).resume(), 'close')

  t.equal(clients.filter(client => client.readable).length, 63)
})
