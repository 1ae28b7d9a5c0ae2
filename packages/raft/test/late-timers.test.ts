import { test } from 'tap'
import type { MemberId, Raft } from '../src/index.ts'
import { defaultTuning, TestCluster } from './cluster.ts'
import { createSeededRandom } from './simulation.ts'

const ticksPerMinute = 6000
const seeds = Array.from({ length: 100 }, (_, index) => index + 1)

/**
 * Runs two of three members, so that each needs the other's vote. As in the order service, a member sleeps until its
 * timer fires or a message arrives, and then counts the ticks up to the one that was due.
 */
function electsWithinAMinute(seed: number, latenessTicks: number): boolean {
  const timeouts = { electionTicks: 100, preferenceTicks: 5, jitterTicks: 5 }
  const cluster = new TestCluster(3, { ...defaultTuning, ...timeouts, random: createSeededRandom(seed) }, () => ({
    hardState: { term: 0, vote: null, voting: true },
    entries: [],
  }))
  cluster.crash(3)

  const getRaft = (id: MemberId) => cluster.replica(id).raft as Raft
  const survivors = [1, 2]
  let elapsedTicks = 0

  while (!survivors.some(id => getRaft(id).role === 'leader')) {
    // The first timer wakes one member, whose request wakes the other.
    const sleptTicks = Math.min(...survivors.map(id => getRaft(id).ticksUntilDue)) + latenessTicks
    elapsedTicks += sleptTicks
    if (elapsedTicks > ticksPerMinute) return false

    for (const id of survivors) {
      const countedTicks = Math.min(sleptTicks, getRaft(id).ticksUntilDue)
      for (let tick = 0; tick < countedTicks; tick += 1) cluster.step(id, { type: 'tick' })
    }

    while (cluster.queue(1, 2).length + cluster.queue(2, 1).length > 0) {
      cluster.deliver(1, 2)
      cluster.deliver(2, 1)
    }
  }

  return true
}

for (const latenessTicks of [8, 15, 30]) {
  test(`two members stop splitting the vote if every timer fires ${latenessTicks} ticks late`, async t => {
    const leaderlessSeeds = seeds.filter(seed => !electsWithinAMinute(seed, latenessTicks))
    t.strictSame(leaderlessSeeds, [])
  })
}
