import t from 'tap'
import { ProductCache } from '../../apps/frontend/src/products/cache.ts'
import { listSeeds } from './check-seeds.ts'
import { simulate } from './simulation.ts'

const maxRuns = 50

/** Keeps the staff's response while the public one is unchanged. A shipment changes only the staff's. */
class CacheThatOverlooksShipments extends ProductCache {
  readonly #staffJsonByPublicJson = new Map<string, string>()

  override getForStaff(name: string): string | undefined {
    const publicJson = this.get(name)
    if (publicJson === undefined) return undefined

    const json = this.#staffJsonByPublicJson.get(publicJson) ?? super.getForStaff(name)
    if (json !== undefined) this.#staffJsonByPublicJson.set(publicJson, json)
    return json
  }
}

t.test('the simulator notices when only the staff-only fields of a lookup are stale', async t => {
  const bug = { cache: CacheThatOverlooksShipments }
  let violation: string | null = null
  for (const seed of listSeeds(1, maxRuns)) {
    violation = (await simulate({ seed, bug, profile: { staffClients: 1 } })).violation
    if (violation !== null) break
  }

  t.match(violation, /^I7: .*lookup of \w+ with a token showed/)
})
