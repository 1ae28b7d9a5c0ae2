import { crc32 } from 'node:zlib'
import t from 'tap'
import { Random } from '../../../test/simulation/random.ts'
import { parseScopedKey, toScopedKey } from '../src/api/idempotency-key.ts'
import { maxLines } from '../src/api/order.ts'
import type { LogEntry, LogEvent, OrderLogEvent } from '../src/log/log-entry.ts'
import { decodeLogLine, encodeLogEvent, encodeLogLine, LineCursor, maxLogLineBytes } from '../src/log/log-line.ts'

/** Releases that write format 1 treat a longer line as corruption. */
const maxFormat1LineBytes = 2048

const createBuyEvent = (number: number, quantity: number, key: string): LogEvent => {
  return { type: 'buy', number, name: 'Tux', quantity, price: 25.99, key }
}

/** Returns a cursor positioned at `line`, with other lines around it. */
function cursorAt(line: string): LineCursor {
  const before = '{"index":1,}\n'
  const cursor = new LineCursor(Buffer.from(`${before}${line}{"index":`, 'latin1'))
  while (cursor.start < before.length && cursor.next());
  return cursor
}

/** The line's index and term, if it passes verification. */
function verifyLine(line: string) {
  const cursor = cursorAt(line)
  return cursor.text === line && cursor.verify() ? { index: cursor.index, term: cursor.term } : null
}

t.test('a log line is encoded, decoded, and verified', async t => {
  const awkward = 'Zoë "the\\ 🦊" \u2028'
  const events: LogEvent[] = [
    { type: 'product', name: 'Tux', price: 25.99, quantity: 10, key: 'seed:Tux' },
    { type: 'seeded', key: 'seed' },
    { type: 'stock', name: awkward, quantity: 3, key: 'k"\\' },
    createBuyEvent(1, 2, 'a-key'),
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

  for (const event of events) {
    const line = encodeLogLine(12, 3, encodeLogEvent(event))
    t.match(line, /^[\x20-\x7e]+\n$/, 'is one line of ASCII')
    t.equal(
      JSON.stringify(JSON.parse(`{${encodeLogEvent(event)}}`)),
      JSON.stringify(event),
      'has its members in their order',
    )
    t.strictSame(
      JSON.parse(line),
      { index: 12, term: 3, ...event, crc: line.slice(-11, -3) },
      'is JSON that anybody reads',
    )

    const { crc: _, ...read } = { crc: '', ...decodeLogLine(line) } as LogEntry & { crc: string }
    t.strictSame(read, { index: 12, term: 3, ...event }, 'reads back as it was written')
    t.strictSame(decodeLogLine(line.trimEnd()), decodeLogLine(line), 'with its newline or without')
    t.strictSame(verifyLine(line), { index: 12, term: 3 }, 'passes its own checksum')
  }
})

t.test("a line of any length up to the limit passes, and a longer one doesn't", async t => {
  const longest = encodeLogLine(
    2 ** 40,
    2 ** 40,
    encodeLogEvent({ ...createBuyEvent(2 ** 40, 1e6, '"'.repeat(255)), name: '🦊'.repeat(64) } as LogEvent),
  )
  t.ok(longest.length <= maxFormat1LineBytes, 'is never longer than the limit')

  const encodeWithKeyLength = (length: number) =>
    encodeLogLine(1, 1, encodeLogEvent(createBuyEvent(1, 1, 'k'.repeat(length))))
  const roomForKey = maxLogLineBytes - encodeWithKeyLength(0).length
  t.strictSame(verifyLine(encodeWithKeyLength(roomForKey)), { index: 1, term: 1 })
  t.equal(verifyLine(encodeWithKeyLength(roomForKey + 1)), null, 'does not pass if it is')

  for (let length = 1; length <= 255; length++) {
    if (verifyLine(encodeWithKeyLength(length))?.index !== 1)
      t.fail(`a line with a key of ${length} characters did not pass`)
  }
})

t.test('a line can hold the greatest safe integers', async t => {
  const greatest = Number.MAX_SAFE_INTEGER
  const last = encodeLogLine(greatest, greatest, encodeLogEvent(createBuyEvent(greatest, 1, 'k')))
  t.strictSame(verifyLine(last), { index: greatest, term: greatest }, 'the greatest numbers are read to the last digit')
  t.hasStrict(decodeLogLine(last), { index: greatest, number: greatest })
})

t.test('a line must begin with its index and its term', async t => {
  for (const frame of [
    '{"indeX":7,"term":1,',
    '["index":7,"term":1,',
    '{"index"=7,"term":1,',
    '{"index":7,"Term":1,',
  ]) {
    const body = `${frame}"type":"noop"`
    const crc = crc32(body).toString(16).padStart(8, '0')
    t.equal(
      verifyLine(`${body},"crc":"${crc}"}\n`),
      null,
      `a line that begins with ${frame} does not pass, whatever its checksum`,
    )
  }
})

t.test('a damaged line never passes', async t => {
  const line = encodeLogLine(1, 1, encodeLogEvent(createBuyEvent(1, 1, 'k')))
  for (let offset = 0; offset < line.length; offset++) {
    for (let bit = 0; bit < 8; bit++) {
      const flipped =
        line.slice(0, offset) + String.fromCharCode(line.charCodeAt(offset) ^ (1 << bit)) + line.slice(offset + 1)
      if (verifyLine(flipped) !== null) t.fail(`bit ${bit} of byte ${offset} flipped and nobody saw: ${flipped}`)
    }

    if (verifyLine(line.slice(0, offset)) !== null) t.fail(`a line cut at ${offset} passed`)
  }

  t.pass('a flipped bit or a cut is seen, wherever it is')
})

/** Text that must be escaped, that ends a JSON value, or that looks like a field of the line. */
const trickyFragments = [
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

const keyFragments = ['"', '\\', '{', '}],', ',"lines":[', ' ', 'a', 'Z', '7', '~']

function randomText(random: Random, from: readonly string[], maxLength: number): string {
  let text = ''
  for (const length = 1 + random.nextInt(maxLength); text.length < length;) text += random.pick(from)
  return text
}

function randomOrder(random: Random): OrderLogEvent {
  const isNew = random.chance(0.5)
  const wholes = [0, 1, 9, 1_000_000, 1_700_000_000_123, Number.MAX_SAFE_INTEGER]
  const lines = Array.from({ length: 1 + random.nextInt(random.pick([1, 4, maxLines])) }, () => ({
    name: randomText(random, trickyFragments, 20),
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
    key: random.chance(0.2) ? '' : randomText(random, random.chance(0.5) ? keyFragments : ['a', ' ', '}', '~'], 30),
    lines,
    created: random.pick(wholes),
    ...(isNew
      ? { hold: 900 }
      : { orderKey: randomText(random, keyFragments, 30), before: 1 + random.nextInt(2 ** 40) }),
    ...(random.chance(0.3) && { plain: random.pick(['buy', 'sell'] as const) }),
    ...(!isNew && {
      change: { lines: [{ name: randomText(random, trickyFragments, 20), returned: 1 }], restock: false },
    }),
  }
}

/** Returns a copy with its fields in random order. */
function shuffleFields<T extends object>(random: Random, value: T): T {
  const members = Object.entries(value)
  for (let index = members.length - 1; index > 0; index--) {
    const swapIndex = random.nextInt(index + 1)
    ;[members[index], members[swapIndex]] = [members[swapIndex], members[index]] as [
      [string, unknown],
      [string, unknown],
    ]
  }

  return Object.fromEntries(members) as T
}

t.test("an order's fields are written in the order that earlier releases expect", async t => {
  const seed = Number(process.env.SEED ?? Date.now() % 1e9)
  const random = new Random(seed)
  const members = 'type number state until at held expired returned key lines reference customer'

  for (let round = 0; round < 300; round++) {
    const event = { ...randomOrder(random), reference: 'A-1', customer: '7' }
    const lines = event.lines.map(line => shuffleFields(random, line))
    const written = JSON.parse(`{${encodeLogEvent(shuffleFields(random, { ...event, lines }))}}`)
    const places = new Set(written.lines.map((line: object) => Object.keys(line).join(' ')))
    t.strictSame(written, event, `SEED=${seed}`)
    t.strictSame(
      [...places, Object.keys(written).slice(0, 12).join(' ')],
      ['name quantity price returned stock', members],
    )
  }

  const bought = encodeLogEvent(shuffleFields(random, { ...createBuyEvent(1, 2, 'k'), at: 5 }))
  t.equal(bought, '"type":"buy","number":1,"name":"Tux","quantity":2,"price":25.99,"at":5,"key":"k"')
})

t.test('an order with a hundred names of 64 characters fits in a line', async t => {
  const name = '🦊'.repeat(64)
  const price = 0.00000012345678901234566
  const most = 1_000_000
  const longest = Number.MAX_SAFE_INTEGER
  const key = '"'.repeat(255)
  const event: OrderLogEvent = {
    ...{ type: 'order', number: longest, state: 'cancelled', until: longest, at: longest },
    ...{ held: -100 * most, expired: 100 * most, returned: 100 * most, key },
    lines: Array(maxLines).fill({ name, quantity: most, price, returned: most, stock: -most }),
    ...{ created: longest, orderKey: key, plain: 'sell', before: longest, hold: 30 * 24 * 60 * 60 },
    change: { lines: Array(maxLines).fill({ name, returned: most }), restock: false },
  }

  const line = encodeLogLine(longest, longest, encodeLogEvent(event))
  t.ok(line.length <= maxLogLineBytes, `${line.length} of ${maxLogLineBytes} bytes`)
  t.strictSame(verifyLine(line), { index: longest, term: longest })
})

t.test('a scoped key identifies the caller, whatever key the client sends', async t => {
  t.strictSame(parseScopedKey(toScopedKey('checkout', 'cart-7')), { by: 'checkout', key: 'cart-7' })
  t.strictSame(parseScopedKey(toScopedKey(undefined, 'cart-7')), { key: 'cart-7' })
  t.strictSame(parseScopedKey('@checkout'), { key: '@checkout' }, 'a key that a client may choose')
  t.strictSame(parseScopedKey('seeded products'), { key: 'seeded products' })
})
