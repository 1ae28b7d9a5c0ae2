import { type BazaarError, type Command, type CommandResult, decodeLogLine } from '@bazaar/contract'
import t from 'tap'
import { flushPromises } from '../../../packages/contract/test/fake-clock.ts'
import { maxQueuedCommands } from '../src/sequencer.ts'
import { createTestShop } from './test-shop.ts'

const buy = (key: string, quantity = 1, name = 'Tux'): Command => ({ type: 'buy', key, name, quantity })
const say = (result: CommandResult): string | number =>
  result.error === undefined ? (result.order?.number ?? `index ${result.index}`) : result.error.reason

/** The reason for which a promise is rejected, with the leader it hints at. */
const refusal = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'none',
    (error: BazaarError) => `${error.reason} ${error.leader ?? ''} ${error.message}`,
  )

/** Whether it needs nothing any more but the promises that are settled already. */
async function isSettled(promise: Promise<unknown>): Promise<boolean> {
  const pending = Symbol('pending')
  await flushPromises()
  return (await Promise.race([promise.catch(() => null), pending])) !== pending
}

async function shop(stock: number) {
  const opened = await createTestShop({ Tux: stock }, 1)
  const execute = async (commands: readonly Command[]) => (await opened.sequencer.execute(commands)).map(say)
  return { ...opened, execute }
}

t.test('commands of one request are decided in order and travel as one batch', async t => {
  const { log, execute } = await shop(3)
  t.same(await execute([buy('a', 2), buy('b', 2), buy('c'), buy('a', 2), buy('d', 1, 'Nix')]), [
    1,
    'OUT_OF_STOCK',
    2,
    1,
    'PRODUCT_NOT_FOUND',
  ])
  t.equal(log.proposedLines.length, 4, 'a refusal and a repeated key leave no entry')
})

t.test('while one batch is on its way the next gathers', async t => {
  const { log, sequencer, execute } = await shop(100)
  const [one = 0, , upToFour = 0] = sequencer.batchSizeHistogram.counts
  log.isPaused = true
  const first = execute([buy('a')])
  const rest = [execute([buy('b')]), execute([buy('c')]), execute([buy('a')])]
  t.equal(log.proposedLines.length, 3, 'only the first is proposed')

  log.resume()
  t.same(await first, [1])
  t.same(await Promise.all(rest), [[2], [3], [1]])
  t.match(sequencer.batchSizeHistogram.counts, { 0: one + 1, 2: upToFour + 1 }, 'both are counted by their size')
})

t.test('a refusal is answered only once it is confirmed', async t => {
  const { log, execute } = await shop(1)
  t.same(await execute([buy('a')]), [1])
  log.isPaused = true
  const refused = execute([buy('a'), buy('b')])
  t.notOk(
    await isSettled(refused),
    'a leader that cannot reach a majority does not say no, not even beside what it may say',
  )

  log.stepDown()
  t.match(await refusal(refused), /^NOT_LEADER order-2/)
})

t.test('a repeated key is answered from the log, without a new entry, once that is confirmed', async t => {
  const { log, execute, sequencer } = await shop(5)
  t.same(await execute([buy('a', 2)]), [1])
  log.isPaused = true
  const repeated = execute([buy('a', 2)])
  t.notOk(await isSettled(repeated), 'a deposed leader might not know what has become of the order')

  log.resume()
  t.same(await repeated, [1])
  t.equal(log.proposedLines.length, 3)
  t.same(await execute([buy('a', 3)]), ['KEY_REUSED'])
  t.same(await execute([{ type: 'stock', key: 'a', name: 'Tux', quantity: 2 }]), ['KEY_REUSED'])
  t.same(await sequencer.execute([{ type: 'stock', key: 's', name: 'Tux', quantity: 2 }]), [
    { index: 4, product: { name: 'Tux', price: 25.99, quantity: 5 } },
  ])
  t.same(await execute([buy('b')]), [2])
  t.same(
    await sequencer.execute([{ type: 'stock', key: 's', name: 'Tux', quantity: 2 }]),
    [{ index: 5, product: { name: 'Tux', price: 25.99, quantity: 4 } }],
    'a product as it is by now, with the index of now',
  )
})

t.test('what was in flight when leadership was lost is forgotten; the same keys may be sent again', async t => {
  const { log, ledger, execute } = await shop(1)
  log.isPaused = true
  const lost = execute([buy('a')])
  const waiting = execute([buy('b')])
  log.stepDown()
  t.match(await refusal(lost), /^NOT_LEADER/)
  t.match(await refusal(waiting), /^NOT_LEADER/)
  t.match(await refusal(execute([buy('c')])), /^NOT_LEADER order-2/)

  log.isPaused = false
  log.becomeLeader()
  t.same(await execute([buy('b'), buy('a')]), [1, 'OUT_OF_STOCK'])
  t.equal(ledger.product('Tux')?.quantity, 0)
})

t.test(
  'a leader judges nothing before all that others have committed is applied, however often it has led',
  async t => {
    const { log, execute } = await shop(1)
    log.stepDown()
    log.isPaused = true
    log.becomeLeader()

    const bought = execute([buy('a')])
    t.equal(log.proposedLines.length, 3, 'nothing is proposed after its no-op')
    log.resume()
    t.same(await bought, [1])
  },
)

t.test('elections are counted, each once', async t => {
  const { log, sequencer } = await shop(1)
  t.equal(sequencer.electionCount, 1)
  log.stepDown()
  t.equal(sequencer.electionCount, 2, 'another one leads')

  log.becomeLeader()
  t.equal(sequencer.electionCount, 3)
})

t.test('what waited for a leader that was deposed takes no room of the next', async t => {
  const { log, sequencer, execute } = await shop(1)
  log.isPaused = true
  const waiting = Array.from({ length: maxQueuedCommands / 1024 + 1 }, (_, at) =>
    refusal(sequencer.execute(Array.from({ length: 1024 }, (_, place) => buy(`${at}-${place}`)))),
  )
  log.stepDown()
  for (const reason of await Promise.all(waiting)) t.match(reason, /^NOT_LEADER/)
  log.isPaused = false
  log.becomeLeader()
  t.same(await execute([buy('a')]), [1])
})

t.test('what cannot be judged, because the log cannot be read, is refused, and the next batch is judged', async t => {
  const { reads, execute } = await shop(5)
  t.same(await execute([buy('a', 2)]), [1])
  reads.fail = true
  const waiting = execute([buy('b')])
  t.match(await refusal(execute([buy('a', 2)])), /log.jsonl is bad/)
  t.same(await waiting, [2])

  reads.fail = false
  t.same(await execute([buy('c')]), [3])
})

t.test('a queue that is full refuses, and a full disk refuses', async t => {
  const { log, sequencer, execute } = await shop(100)
  log.isPaused = true
  const first = sequencer.execute([buy('first')])
  const many = Array.from({ length: maxQueuedCommands / 1024 }, (_, at) =>
    sequencer.execute(Array.from({ length: 1024 }, (_, place) => buy(`${at}-${place}`))),
  )
  t.match(await refusal(execute([buy('one too many')])), /^OVERLOADED/)

  log.resume()
  await Promise.all([first, ...many])
  log.isWritable = false
  t.match(await refusal(execute([buy('z')])), /^OVERLOADED .*disk is full/)
})

t.test('a batch of long orders ends early, and the next goes on', async t => {
  const names = Array.from({ length: 100 }, (_, at) => `${'🦊'.repeat(60)}${at}`)
  const { log, execute } = await createTestShop(Object.fromEntries(names.map(name => [name, 1000])))
  const lines = names.map(name => ({ name, quantity: 1 }))
  const batches: number[] = []
  const propose = log.propose.bind(log)
  log.propose = facts => {
    batches.push(facts.length)
    return propose(facts)
  }
  log.isPaused = true

  const first = execute({ type: 'order', key: 'first', lines })
  const others = Array.from({ length: 40 }, (_, at) => execute({ type: 'order', key: `${at}`, lines }))
  log.resume()
  const numbers = (await Promise.all([first, ...others])).map(([result]) => result?.error ?? result?.record?.number)
  t.same(
    numbers,
    Array.from({ length: 41 }, (_, at) => at + 1),
  )

  const bytes = Math.max(...log.proposedLines.map(({ length }) => length))
  t.same(batches, [1, 14, 14, 12], `of ${bytes} bytes each`)
})

t.test('a thousand orders at once: numbers without gaps, stock to the unit', async t => {
  const { log, ledger, sequencer } = await shop(700)
  const results = await Promise.all(Array.from({ length: 1000 }, (_, at) => sequencer.execute([buy(`k${at}`)])))
  const numbers = results.flatMap(([result]) => (result?.error === undefined ? [result?.order?.number] : []))
  t.same(
    numbers,
    Array.from({ length: 700 }, (_, at) => at + 1),
  )
  t.equal(ledger.product('Tux')?.quantity, 0)
  t.same(
    log.proposedLines.slice(2).map(line => (decodeLogLine(line) as { number: number }).number),
    numbers,
  )
})
