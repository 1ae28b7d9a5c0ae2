import t from 'tap'
import { checkSeeds, listSeeds } from './check-seeds.ts'
import { seedCounts, slowSeedCounts } from './seeds.ts'
import { simulate } from './simulation.ts'

t.test('the same seed produces the same run, message for message', async t => {
  for (let seed = 1; seed <= 2; seed++) {
    const first = await simulate({ seed })
    const second = await simulate({ seed })
    t.same([second.trace, second.digest, second.events], [first.trace, first.digest, first.events], `seed ${seed}`)
  }
})

t.test('I1–I8 hold and the shop makes progress under every kind of fault', t =>
  checkSeeds(t, listSeeds(1, seedCounts.quick)),
)

t.test('with slow processes and slow links, every request succeeds and elections stop', t =>
  checkSeeds(t, listSeeds(1, slowSeedCounts.quick), { slow: true }),
)
