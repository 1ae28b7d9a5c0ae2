import { randomInt } from 'node:crypto'
import t, { type Test } from 'tap'
import { injectedBugs } from './bug-catalog.ts'
import { testCrashPoints } from './crash-points.ts'
import { maxRunsPerBug, seedCounts } from './seeds.ts'
import { shrink } from './shrink.ts'
import { type SimulationResult, simulate } from './simulation.ts'

const isSoak = process.env.BAZAAR_SOAK === '1'
const knownSeeds = isSoak ? seedCounts.knownInSoak : seedCounts.known

/** Seeds that nobody has tried yet, since a fault may need a run that the known seeds do not make. */
const newSeeds = seedCounts.fresh

/** The ordinary run tries one of this many different disks that a power cut may leave. */
const imagesPerTrial = 10

/** Lines of the trace that a failure shows. */
const traceLinesShown = 40

t.test('a run of one seed twice is one and the same, message by message', async t => {
  for (let seed = 1; seed <= 5; seed++) {
    const [one, other] = [await simulate({ seed }), await simulate({ seed })]
    t.same([other.trace, other.digest, other.events], [one.trace, one.digest, one.events], `seed ${seed}`)
  }
})

t.test('I1–I7 hold and progress is made in runs with faults of every kind', async t => {
  const firstNew = randomInt(1_000_000, 1_000_000_000)
  // The runner shows what a test writes to stderr, also when the test succeeds.
  console.error(`simulation: new seeds ${firstNew} to ${firstNew + newSeeds - 1}`)
  const seeds = Array.from({ length: knownSeeds + newSeeds }, (_, at) =>
    at < knownSeeds ? at + 1 : firstNew + at - knownSeeds,
  )
  const totals = { events: 0, operations: 0, orders: 0, faults: 0 }

  for (const seed of seeds) {
    const outcome = await simulate({ seed })
    totals.events += outcome.events
    totals.operations += outcome.operations
    totals.orders += outcome.orders
    totals.faults += outcome.plan.length
    if (outcome.violation !== null) await explain(t, outcome)
  }

  const { operations, orders, faults, events } = totals
  t.comment(`${seeds.length} seeds: ${operations} operations, ${orders} orders, ${faults} faults, ${events} events`)
  t.ok(orders > seeds.length * 20 && faults > seeds.length * 5, 'the runs were worth their while')
})

t.test(`every planted bug is found within ${maxRunsPerBug} seeds`, async t => {
  for (const [name, bug] of Object.entries(injectedBugs)) {
    // Under soak, whether it is found by chance; else, that what finds it has not changed.
    const first = isSoak ? 1 : (bug.seed ?? 1)
    let seed = first
    let outcome = await simulate({ seed, bug })

    while (outcome.violation === null && seed < first + maxRunsPerBug - 1) {
      outcome = await simulate({ seed: ++seed, bug })
    }

    const found = outcome.violation?.split('\n')[0]?.slice(0, 100)
    t.ok(found, `${name}: seed ${seed}${seed === first ? '' : `, not ${first}`} finds ${found}`)
  }
})

t.test('a power cut before any write of a script, whatever it leaves, loses and doubles no order', async t => {
  const { points, images } = await testCrashPoints({}, isSoak ? 1 : imagesPerTrial)
  t.comment(`${points} moments, ${images} different disks`)
  t.ok(points > 100 && images > 500)

  for (const name of [
    'no fsync',
    'a follower acknowledges before its fsync',
    'truncation of a committed entry',
    'a start does not look into the ring',
  ]) {
    await t.rejects(testCrashPoints(injectedBugs[name], imagesPerTrial), { name: 'Violation' }, `${name} is found`)
  }
})

/** What somebody needs who is to mend it: the faults it takes, the end of the trace, the command. */
async function explain(t: Test, { seed, violation }: SimulationResult): Promise<void> {
  const smallest = await shrink(await simulate({ seed }), { seed })
  const faults = smallest.plan.map(({ at, fault }) => `${at.toFixed(3)} ${JSON.stringify(fault)}`)
  for (const line of [...faults, ...smallest.trace.slice(-traceLinesShown)]) t.comment(line)
  t.comment(`replay: ./node_modules/.bin/node test/simulation/replay.ts ${seed} --shrink --trace`)
  t.fail(`seed ${seed}: ${violation}`)
}
