import { randomInt } from 'node:crypto'
import t, { type Test } from 'tap'
import { injectedBugs } from './bug-catalog.ts'
import { testCrashPoints } from './crash-points.ts'
import { maxRunsPerBug, seedCounts } from './seeds.ts'
import { shrink } from './shrink.ts'
import { type SimulationResult, simulate } from './simulation.ts'

const isSoak = process.env.BAZAAR_SOAK === '1'
const knownSeedCount = isSoak ? seedCounts.knownInSoak : seedCounts.known

/** Random seeds are tried too, because a bug may need a run that none of the known seeds produces. */
const freshSeedCount = seedCounts.fresh

/** Outside of soak tests, only one in this many disk images is tested. */
const imageSampleInterval = 10

/** How many lines of the trace a failure shows. */
const traceLinesShown = 40

const range = (start: number, length: number): number[] => Array.from({ length }, (_, index) => start + index)

t.test('the same seed produces the same run, message for message', async t => {
  for (let seed = 1; seed <= 5; seed++) {
    const first = await simulate({ seed })
    const second = await simulate({ seed })
    t.same([second.trace, second.digest, second.events], [first.trace, first.digest, first.events], `seed ${seed}`)
  }
})

t.test('I1–I8 hold and the shop makes progress under every kind of fault', async t => {
  const firstFreshSeed = randomInt(1_000_000, 1_000_000_000)
  // The runner shows stderr even when a test passes.
  console.error(`simulation: new seeds ${firstFreshSeed} to ${firstFreshSeed + freshSeedCount - 1}`)
  const seeds = [...range(1, knownSeedCount), ...range(firstFreshSeed, freshSeedCount)]
  const totals = { events: 0, operations: 0, orders: 0, faults: 0 }

  for (const seed of seeds) {
    const result = await simulate({ seed })
    totals.events += result.events
    totals.operations += result.operations
    totals.orders += result.orders
    totals.faults += result.plan.length
    if (result.violation !== null) await reportFailure(t, result)
  }

  const { operations, orders, faults, events } = totals
  t.comment(`${seeds.length} seeds: ${operations} operations, ${orders} orders, ${faults} faults, ${events} events`)
  t.ok(orders > seeds.length * 20 && faults > seeds.length * 5, 'the runs had enough orders and faults to matter')
})

t.test(`every injected bug is found within ${maxRunsPerBug} seeds`, async t => {
  for (const [name, bug] of Object.entries(injectedBugs)) {
    // A soak test checks that a blind search finds the bug. A normal test starts at the seed that is known to find it.
    const firstSeed = isSoak ? 1 : (bug.seed ?? 1)
    let seed = firstSeed
    let result = await simulate({ seed, bug })

    while (result.violation === null && seed < firstSeed + maxRunsPerBug - 1) {
      result = await simulate({ seed: ++seed, bug })
    }

    const violation = result.violation?.split('\n')[0]?.slice(0, 100)
    t.ok(violation, `${name}: seed ${seed}${seed === firstSeed ? '' : `, not ${firstSeed}`} finds ${violation}`)
  }
})

t.test('a power failure before any write never loses or duplicates an order', async t => {
  const { points, images } = await testCrashPoints({}, isSoak ? 1 : imageSampleInterval)
  t.comment(`${points} crash points, ${images} disk images`)
  t.ok(points > 100 && images > 500)

  for (const name of [
    'no fsync',
    'a follower acknowledges before its fsync',
    'truncation of a committed entry',
    'a start does not look into the ring',
  ]) {
    await t.rejects(testCrashPoints(injectedBugs[name], imageSampleInterval), { name: 'Violation' }, `${name} is found`)
  }
})

/** Fails the test and prints what is needed for debugging: the minimal faults, the end of the trace, and a command. */
async function reportFailure(t: Test, { seed, violation }: SimulationResult): Promise<void> {
  const smallest = await shrink(await simulate({ seed }), { seed })
  const faults = smallest.plan.map(({ at, fault }) => `${at.toFixed(3)} ${JSON.stringify(fault)}`)
  for (const line of [...faults, ...smallest.trace.slice(-traceLinesShown)]) t.comment(line)
  t.comment(`replay: ./node_modules/.bin/node test/simulation/replay.ts ${seed} --shrink --trace`)
  t.fail(`seed ${seed}: ${violation}`)
}
