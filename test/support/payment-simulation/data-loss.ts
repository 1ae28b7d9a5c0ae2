import { checkUnits } from './audit.ts'
import { dayMs, hourMs, minuteMs } from './durations.ts'
import { Server } from './server.ts'
import { ShopState } from './shop-state.ts'
import { restock, rush } from './stories.ts'
import type { World } from './world.ts'

/** Each way back in time: at most how much it loses, and at most how long the shop is down. */
const ways = {
  'restores on another server': { maxLossMs: 6 * dayMs, maxDowntimeMs: 12 * hourMs },
  'restores in place': { maxLossMs: 6 * dayMs, maxDowntimeMs: 5 * minuteMs },
  recoveries: { maxLossMs: hourMs, maxDowntimeMs: 5 * minuteMs },
  'losses in the database': { maxLossMs: minuteMs, maxDowntimeMs: 0 },
}

type Way = keyof typeof ways

export const wayNames = Object.keys(ways) as Way[]

/** How long a frontend may run before it notices a loss in the database, and restarts. */
const unawareMs = 1000

/** Goes back in time once in each way, in a random order, within about 80 days. */
export async function loseData(world: World): Promise<void> {
  for (const remaining = [...wayNames]; remaining.length > 0; ) {
    const [way] = remaining.splice(world.random.nextInt(remaining.length), 1) as [Way]
    if (!(await world.wait(7 * dayMs + world.random.nextInt(7 * dayMs)))) return
    await goBackInTime(world, way)
  }
}

async function goBackInTime(world: World, way: Way): Promise<void> {
  const { maxLossMs, maxDowntimeMs } = ways[way]
  await restock(world)
  await startRushAndWait(world)
  const backup = world.shop.backUp()

  await world.waitUpTo(maxLossMs)
  await startRushAndWait(world)

  const restored = new ShopState(world.now)
  await restored.restore(backup)
  for (const server of world.servers) server.kill()
  world.lostShops.push(world.shop)
  world.shop = restored
  world.count(way)
  world.isPaused = way === 'restores on another server'

  world.isDown = true
  if (way === 'losses in the database') await runUnawareServer(world)
  else await world.waitUpTo(maxDowntimeMs)
  world.isDown = false
  world.servers = [new Server(world)]
  world.wakeUp()

  if (world.isPaused) {
    await world.waitUpTo(12 * hourMs)
    while ((await world.request(({ reconciler }) => reconciler.beginRecovery())) === null) await world.wait(minuteMs)
    world.isPaused = false
  }

  // Buyers have been waiting for the shop.
  for (let round = 0; round < 2; round++) await startRushAndWait(world)
  await world.wait(hourMs)
  checkUnits(world)

  // Deliveries and returns are lost too, so some orders can only be rebuilt after the seller has restocked.
  await restock(world, 60)
  while (!(await reconcile(world))) await world.wait(hourMs)
  await removeSurplus(world)
}

async function reconcile(world: World): Promise<boolean> {
  const result = await world.request(({ reconciler }) => reconciler.reconcile())
  return result !== null && 'rebuilt' in result
}

async function runUnawareServer(world: World): Promise<void> {
  const server = new Server(world, { isUnawareOfLoss: true })
  world.servers = [server]
  rush(world)

  await world.wait(unawareMs)
  server.kill()
}

/** Keeps the stock scarce, so that a unit that is sold twice shows. */
async function removeSurplus({ shop, producedUnits }: World): Promise<void> {
  for (const [name, produced] of producedUnits) {
    const surplus = shop.getStock(name) - 4
    if (surplus <= 0) continue

    await shop.deliver(name, -surplus)
    producedUnits.set(name, produced - surplus)
  }
}

/** Leaves some checkouts unfinished, and some debits pending. */
async function startRushAndWait(world: World): Promise<void> {
  rush(world)
  await world.waitUpTo(minuteMs)
}
