import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { Random } from '../simulation/random.ts'
import { FakeClock } from '../support/fake-clock.ts'
import { getModelRuns } from '../support/model-runs.ts'
import { checkOutRelease, latestRelease } from '../support/releases.ts'
import { waitForStoredChanges } from '../support/stored-changes.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const { seed } = getModelRuns(1)
const random = new Random(seed)
const hourMs = 3_600_000
const guide = 'docs/operations/restore.md'

const environment = { BAZAAR_REPLICAS: '1', TZ: 'UTC' }
const shop = new TestShop(t, { args: ['--backup-to', 'backups', '--restock', 'off'], environment })
const clock = new FakeClock(shop)
const directory = join(shop.directory, 'backups')

interface State {
  numbers: number[]
  stock: number
}

/** What the shop had at a time between two of its orders. */
const moments: (State & { day: number; time: string })[] = []
const issuedNumbers: number[] = []

async function readState(server = shop): Promise<State> {
  const orders = await server.requestOrThrow('GET', '/orders?limit=1000')
  return { numbers: orders.map(({ number }) => number), stock: await server.getStock('LP') }
}

async function sell(): Promise<void> {
  const { number } = await shop.requestOrThrow('POST', '/orders', { name: 'LP', quantity: 1 + random.nextInt(3) })
  await shop.requestOrThrow('PUT', `/orders/${number}/address`, { name: `Customer ${number}` })
  issuedNumbers.push(number)
}

/** The orders come hours apart on the shop's clock, but within one change file. */
async function sellThroughDay(day: number): Promise<void> {
  for (let count = 0; count < 3; count++) {
    await sell()
    const pauseMs = hourMs + random.nextInt(hourMs)
    const time = new Date(clock.now() + 1000 + random.nextInt(pauseMs - 2000)).toISOString()
    moments.push({ day, time, ...(await readState()) })
    clock.advance(pauseMs)
  }
}

async function runRestore(run: () => Promise<string>): Promise<string> {
  const output = await run()
  shop.url = /^ready (\S+)/m.exec(output)[1]
  await waitForStoredChanges(shop, directory)
  return output
}

/** Follows the guide, and returns the command that undoes it. */
async function goBack({ time, numbers, stock }: State & { time: string }): Promise<string[]> {
  const before = await readState()
  const replacements = { '/mnt/backups': directory, '2027-01-31T14:05:00Z': time }
  t.match(await shop.runDocCommands(guide, '1. See which backups', replacements), /\.jsonl +changes until/)
  const output = await runRestore(() => shop.runDocCommands(guide, '2. Go back to a time', replacements))

  t.strictSame(await readState(), { numbers, stock }, `going back to ${time}`)
  t.match(
    output,
    `left out the later changes, which include ${new Set(before.numbers).difference(new Set(numbers)).size} order`,
  )
  return /bazaar (restore .*)/.exec(output)[1].split(' ')
}

t.test(`ten nights, with two rewinds and a clock that is corrected (SEED=${seed})`, async t => {
  clock.set('2031-03-10T04:00:00Z')
  await shop.up()
  await shop.addProduct({ name: 'LP', quantity: 1000 })
  await waitForStoredChanges(shop, directory)

  const [clockDay, rewindDay, undoDay] = [3 + random.nextInt(2), 5 + random.nextInt(2), 7 + random.nextInt(2)]
  for (let day = 0; day <= 10; day++) {
    if (day > 0) {
      // The shop looks at its schedule only twice a minute, so the night's backup is asked for.
      clock.set(`2031-03-${10 + day}T04:00:00Z`)
      await shop.requestOrThrow('POST', '/backups/run', {})
      await waitFor('that backup', () => globSync(`*-203103${10 + day}T*.changes`, { cwd: directory }).length > 0)
    }

    if (day === clockDay) {
      clock.advance(12 * hourMs)
      await sell()
      clock.advance(-12 * hourMs)
      await shop.requestOrThrow('PUT', '/clock', { today: `2031-03-${10 + day}` })
    }

    await sellThroughDay(day)
    await sell()
    await waitForStoredChanges(shop, directory)
    if (day !== rewindDay && day !== undoDay) continue

    const before = await readState()
    const undo = await goBack(random.pick(moments.filter(moment => moment.day > day - 3)))
    if (day !== undoDay) continue

    await sell()
    await runRestore(() => shop.runOrThrow(...undo))
    t.strictSame(await readState(), before, 'undoing that')
  }

  t.strictSame(issuedNumbers, [...new Set(issuedNumbers)], 'no number is issued twice')
  t.strictSame(
    (await shop.listAlertsExceptMissingBackup()).filter(({ kind }) => kind.startsWith('backup')),
    [],
  )
  await shop.runOrThrow('down')

  const dates = new Set(globSync('*.changes', { cwd: directory }).map(name => /-2031(\d+)T/.exec(name)[1]))
  t.strictSame([...dates].sort(), ['0312', '0313', '0314', '0315', '0316', '0317', '0318', '0319', '0320'])
})

/** Reads the restored log, which takes far less time than starting a shop on it. */
function readRestoredState({ dataDirectory }: TestShop): State {
  const lines = readFileSync(join(dataDirectory, 'order-1/log.jsonl'), 'latin1').trimEnd().split('\n')
  const orders = lines.map(line => JSON.parse(line)).filter(({ type }) => type === 'buy')
  const sold = orders.reduce((total, { quantity }) => total + quantity, 0)
  return { numbers: orders.map(({ number }) => number), stock: 1000 - sold }
}

t.test('a random time in each of the last seven days is restored, and an expired one is refused', async t => {
  for (const day of [1, 3, 4, 5, 6, 7, 8, 9, 10]) {
    const { time, numbers, stock } = random.pick(moments.filter(moment => moment.day === day))
    const trial = new TestShop(null, { environment })
    const { status, stderr } = await trial.run('restore', directory, '--until', time)

    if (day === 1) t.match(stderr, /no change file covers/)
    else t.strictSame([status, stderr, readRestoredState(trial)], [0, '', { numbers, stock }], time)
  }
})

t.test('the latest release restores these backups, and opens a shop that has gone back into a file', async t => {
  const repoDirectory = await checkOutRelease(latestRelease)
  const released = new TestShop(t, { environment, repoDirectory })
  await released.runOrThrow('restore', directory)
  t.strictSame(readRestoredState(released), readRestoredState(shop))

  const { time, numbers, stock } = moments.at(-2)
  await shop.runOrThrow('restore', directory, '--replace', '--until', time)
  released.dataDirectory = shop.dataDirectory
  await released.up('--restock', 'off', '--backup-to', 'off')

  const number = numbers.at(-1)
  t.strictSame(await readState(released), { numbers, stock })
  t.hasStrict(await released.requestOrThrow('GET', `/orders/${number}/address`), { name: `Customer ${number}` })
})
