import { crc32 } from 'node:zlib'
import t from 'tap'
import { Random } from '../../../test/simulation/random.ts'
import { linesMax } from '../src/api.ts'
import { parseScopedKey, toScopedKey } from '../src/idempotency-key.ts'
import type { LogEntry, LogEvent, OrderLogEvent } from '../src/log-entry.ts'
import { decodeLogLine, encodeLogEvent, encodeLogLine, LineCursor, maxLogLineBytes } from '../src/log-line.ts'

/** No line of a log of format 1 is longer: the code that wrote it takes a longer one for rot. */
const firstFormatBytesMax = 2048

const buy = (number: number, quantity: number, key: string): LogEvent => {
  return { type: 'buy', number, name: 'Tux', quantity, price: 25.99, key }
}

/** A cursor at a line in the middle of others. */
function cursorAt(line: string): LineCursor {
  const before = '{"index":1,}\n'
  const cursor = new LineCursor(Buffer.from(`${before}${line}{"index":`, 'latin1'))
  while (cursor.start < before.length && cursor.next());
  return cursor
}

/** Its place, if it passes. */
function open(line: string) {
  const cursor = cursorAt(line)
  return cursor.text === line && cursor.verify() ? { index: cursor.index, term: cursor.term } : null
}

t.test('a line of the log', async t => {
  const awkward = 'Zoë "the\\ 🦊" \u2028'
  const facts: LogEvent[] = [
    { type: 'product', name: 'Tux', price: 25.99, quantity: 10, key: 'seed:Tux' },
    { type: 'seeded', key: 'seed' },
    { type: 'stock', name: awkward, quantity: 3, key: 'k"\\' },
    buy(1, 2, 'a-key'),
    { type: 'sell', number: 2, name: awkward, quantity: 1_000_000, price: 1e-7, key: '"' },
    { type: 'buy', number: 3, name: ',"quantity":9,"price":', quantity: 1, price: 0, key: ',"crc":"00000000"}' },
    { type: 'sell', number: 4, name: awkward, quantity: 7, price: 1e21, key: "it's-{plain}," },
    { type: 'buy', number: 5, name: 'ends with \\', quantity: 10, price: 0.1, key: '~'.repeat(255) },
    { type: 'buy', number: 6, name: awkward, quantity: 1, price: 0.1, at: 1_700_000_000_123, key: 'at' },
    { type: 'sell', number: 7, name: ',"at":5', quantity: 1, price: 1e-7, at: 1, key: ',"at":7,"key":' },
    { type: 'stock', name: awkward, quantity: -3, reason: 'fell off "the" shelf 🦊', key: 'less' },
    { type: 'format', version: 2, key: 'format 2' },
    { type: 'withdrawn', name: awkward, key: 'gone' },
  ]

  for (const fact of facts) {
    const line = encodeLogLine(12, 3, encodeLogEvent(fact))
    t.match(line, /^[\x20-\x7e]+\n$/, 'is one line of ASCII')
    t.equal(
      JSON.stringify(JSON.parse(`{${encodeLogEvent(fact)}}`)),
      JSON.stringify(fact),
      'has its members in their order',
    )
    t.same(JSON.parse(line), { index: 12, term: 3, ...fact, crc: line.slice(-11, -3) }, 'is JSON that anybody reads')

    const { crc: _, ...read } = { crc: '', ...decodeLogLine(line) } as LogEntry & { crc: string }
    t.same(read, { index: 12, term: 3, ...fact }, 'reads back as it was written')
    t.same(decodeLogLine(line.trimEnd()), decodeLogLine(line), 'with its newline or without')
    t.same(open(line), { index: 12, term: 3 }, 'passes its own checksum')
  }

  const longest = encodeLogLine(
    2 ** 40,
    2 ** 40,
    encodeLogEvent({ ...buy(2 ** 40, 1e6, '"'.repeat(255)), name: '🦊'.repeat(64) } as LogEvent),
  )
  t.ok(longest.length <= firstFormatBytesMax, 'is never longer than the limit')

  const withKeyOf = (length: number) => encodeLogLine(1, 1, encodeLogEvent(buy(1, 1, 'k'.repeat(length))))
  const roomForKey = maxLogLineBytes - withKeyOf(0).length
  t.same(open(withKeyOf(roomForKey)), { index: 1, term: 1 })
  t.equal(open(withKeyOf(roomForKey + 1)), null, 'does not pass if it is')

  const greatest = Number.MAX_SAFE_INTEGER
  const last = encodeLogLine(greatest, greatest, encodeLogEvent(buy(greatest, 1, 'k')))
  t.same(open(last), { index: greatest, term: greatest }, 'the greatest numbers are read to the last digit')
  t.match(decodeLogLine(last), { index: greatest, number: greatest })

  for (let length = 1; length <= 255; length++) {
    if (open(withKeyOf(length))?.index !== 1) t.fail(`a line with a key of ${length} characters did not pass`)
  }

  for (const frame of [
    '{"indeX":7,"term":1,',
    '["index":7,"term":1,',
    '{"index"=7,"term":1,',
    '{"index":7,"Term":1,',
  ]) {
    const body = `${frame}"type":"noop"`
    const crc = crc32(body).toString(16).padStart(8, '0')
    t.equal(
      open(`${body},"crc":"${crc}"}\n`),
      null,
      `a line that begins with ${frame} does not pass, whatever its checksum`,
    )
  }

  const line = encodeLogLine(1, 1, encodeLogEvent(buy(1, 1, 'k')))
  for (let at = 0; at < line.length; at++) {
    for (let bit = 0; bit < 8; bit++) {
      const flipped = line.slice(0, at) + String.fromCharCode(line.charCodeAt(at) ^ (1 << bit)) + line.slice(at + 1)
      if (open(flipped) !== null) t.fail(`bit ${bit} of byte ${at} flipped and nobody saw: ${flipped}`)
    }

    if (open(line.slice(0, at)) !== null) t.fail(`a line cut at ${at} passed`)
  }

  t.pass('a flipped bit or a cut is seen, wherever it is')
})

/** Characters that a line escapes, that end something in it, or that look like its members. */
const pieces = [
  '"',
  '\\',
  '🦊',
  'é',
  '\u2028',
  '{',
  '}],',
  '"}',
  ',"stock":-9',
  ',"key":"',
  ' ',
  'a',
  'Z',
  '7',
  '\u007f',
]

const keyPieces = ['"', '\\', '{', '}],', ',"lines":[', ' ', 'a', 'Z', '7', '~']

function randomText(random: Random, from: readonly string[], lengthMax: number): string {
  let text = ''
  for (const length = 1 + random.nextInt(lengthMax); text.length < length; ) text += random.pick(from)
  return text
}

function randomOrder(random: Random): OrderLogEvent {
  const isNew = random.chance(0.5)
  const wholes = [0, 1, 9, 1_000_000, 1_700_000_000_123, Number.MAX_SAFE_INTEGER]
  const lines = Array.from({ length: 1 + random.nextInt(random.pick([1, 4, linesMax])) }, () => ({
    name: randomText(random, pieces, 20),
    quantity: 1 + random.nextInt(1_000_000),
    price: random.pick([0, 0.1, 25.99, 1e-7, 1.2345e-7, 1_000_000, 999_999.99]),
    returned: random.pick([0, 1, 1_000_000]),
    stock: random.pick([0, 1, -1, 1_000_000, -1_000_000]),
  }))

  return {
    type: 'order',
    number: 1 + random.nextInt(2 ** 40),
    state: random.pick(['held', 'placed', 'expired', 'cancelled']),
    until: random.pick(wholes),
    at: random.pick(wholes),
    held: random.pick([0, 12, -12]),
    expired: random.pick([0, 12]),
    returned: random.pick([0, 12]),
    key: random.chance(0.2) ? '' : randomText(random, random.chance(0.5) ? keyPieces : ['a', ' ', '}', '~'], 30),
    lines,
    created: random.pick(wholes),
    ...(isNew ? { hold: 900 } : { orderKey: randomText(random, keyPieces, 30), before: 1 + random.nextInt(2 ** 40) }),
    ...(random.chance(0.3) && { plain: random.pick(['buy', 'sell'] as const) }),
    ...(!isNew && { change: { lines: [{ name: randomText(random, pieces, 20), returned: 1 }], restock: false } }),
  }
}

/** The same, with its members in another order. */
function shuffled<T extends object>(random: Random, value: T): T {
  const members = Object.entries(value)
  for (let at = members.length - 1; at > 0; at--) {
    const other = random.nextInt(at + 1)
    ;[members[at], members[other]] = [members[other], members[at]] as [[string, unknown], [string, unknown]]
  }

  return Object.fromEntries(members) as T
}

t.test('earlier releases find the members of an order in their places', async t => {
  const seed = Number(process.env.SEED ?? Date.now() % 1e9)
  const random = new Random(seed)
  const members = 'type number state until at held expired returned key lines reference customer'

  for (let round = 0; round < 300; round++) {
    const fact = { ...randomOrder(random), reference: 'A-1', customer: '7' }
    const lines = fact.lines.map(line => shuffled(random, line))
    const written = JSON.parse(`{${encodeLogEvent(shuffled(random, { ...fact, lines }))}}`)
    const places = new Set(written.lines.map((line: object) => Object.keys(line).join(' ')))
    t.same(written, fact, `SEED=${seed}`)
    t.same([...places, Object.keys(written).slice(0, 12).join(' ')], ['name quantity price returned stock', members])
  }

  const bought = encodeLogEvent(shuffled(random, { ...buy(1, 2, 'k'), at: 5 }))
  t.equal(bought, '"type":"buy","number":1,"name":"Tux","quantity":2,"price":25.99,"at":5,"key":"k"')
})

t.test('an order with a hundred names of 64 characters fits in a line', async t => {
  const name = '🦊'.repeat(64)
  const price = 0.00000012345678901234566
  const most = 1_000_000
  const longest = Number.MAX_SAFE_INTEGER
  const key = '"'.repeat(255)
  const fact: OrderLogEvent = {
    ...{ type: 'order', number: longest, state: 'cancelled', until: longest, at: longest },
    ...{ held: -100 * most, expired: 100 * most, returned: 100 * most, key },
    lines: Array(linesMax).fill({ name, quantity: most, price, returned: most, stock: -most }),
    ...{ created: longest, orderKey: key, plain: 'sell', before: longest, hold: 30 * 24 * 60 * 60 },
    change: { lines: Array(linesMax).fill({ name, returned: most }), restock: false },
  }

  const line = encodeLogLine(longest, longest, encodeLogEvent(fact))
  t.ok(line.length <= maxLogLineBytes, `${line.length} of ${maxLogLineBytes} bytes`)
  t.same(open(line), { index: longest, term: longest })
})

t.test('a stored key says who sent the command, whatever clients call theirs', async t => {
  t.same(parseScopedKey(toScopedKey('checkout', 'cart-7')), { by: 'checkout', key: 'cart-7' })
  t.same(parseScopedKey(toScopedKey(undefined, 'cart-7')), { key: 'cart-7' })
  t.same(parseScopedKey('@checkout'), { key: '@checkout' }, 'a key that a client may choose')
  t.same(parseScopedKey('seeded products'), { key: 'seeded products' })
})
