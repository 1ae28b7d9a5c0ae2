import { decodeLogLine, encodeLogEvent, encodeLogLine } from '@bazaar/contract'
import { parseSearch } from '@bazaar/contract/rules/order-search'
import t from 'tap'
import { Random } from '../../../../test/simulation/random.ts'
import { SearchIndex } from '../../src/orders/buyers/search-index.ts'
import { selectSearchLines } from '../../src/orders/buyers/search-lines.ts'

const words = ['amber', 'birch', 'cedar', 'delta']
const recordWrite = { type: 'records', changes: [] }

const toLines = (events: object[]) => events.map((event, offset) => encodeLogLine(offset + 1, 1, encodeLogEvent(event)))
const createOrder = (number: number, members = {}) => ({
  type: 'order',
  number,
  lines: [{ name: 'mug', quantity: 1 }],
  ...members,
})

t.test("record writes and an order's outdated entries aren't parsed, except for the last line", async t => {
  const [first, second] = [createOrder(1), createOrder(12)]
  const lines = toLines([first, recordWrite, first, second, first, second, first, recordWrite])

  const indexes = selectSearchLines(lines).map(line => decodeLogLine(line).index)
  t.strictSame(indexes, [1, 4, 6, 7, 8])
})

/** Orders are placed and changed while their product is renamed. Some entries have no `data`, as in old logs. */
function createEvents(random: Random): object[] {
  let lastNumber = 1
  const describe = () => ({ reference: random.pick(words), data: random.pick([{}, { note: random.pick(words) }]) })
  const pickRecent = () => Math.max(1, lastNumber - random.nextInt(3))
  const kinds = [
    () => recordWrite,
    () => ({ type: 'product', name: 'mug', title: random.pick(words) }),
    () => createOrder(++lastNumber, describe()),
    () => createOrder(pickRecent(), describe()),
    () => createOrder(pickRecent(), describe()),
    () => createOrder(pickRecent(), { dataAt: 2 }),
  ]

  const start = [{ type: 'product', name: 'mug' }, createOrder(1)]
  return [...start, ...Array.from({ length: 2000 }, () => random.pick(kinds)())]
}

function searchEachWord(lines: string[]): number[][] {
  const index = new SearchIndex()
  for (const line of lines) index.apply(decodeLogLine(line))
  return words.map(word => [...index.scan(parseSearch(word), 0, 1)].flat())
}

for (const seed of [1, 2, 3]) {
  t.test(`searches find the same orders as with every line, with seed ${seed}`, async t => {
    const random = new Random(seed)
    const lines = toLines(createEvents(random))
    const expected = searchEachWord(lines)
    t.ok(expected.every(numbers => numbers.length > 50))

    const selected: string[] = []
    while (lines.length > 0) selected.push(...selectSearchLines(lines.splice(0, 1 + random.nextInt(200))))
    t.strictSame(searchEachWord(selected), expected)
  })
}
