import { checkPaymentsHaveOrders, checkUnits } from './audit.ts'
import { dayMs, hourMs, minuteMs } from './durations.ts'
import { Server } from './server.ts'
import { type Backup, productNames, ShopState } from './shop-state.ts'
import { restock, rush } from './stories.ts'
import type { World } from './world.ts'

/** Each way back in time: at most how much it loses, and at most how long the shop is down. */
const ways = {
  'restores on another server': { maxLossMs: 4 * dayMs, maxDowntimeMs: 12 * hourMs },
  'restores in place': { maxLossMs: 4 * dayMs, maxDowntimeMs: 5 * minuteMs },
  recoveries: { maxLossMs: hourMs, maxDowntimeMs: 5 * minuteMs },
  'losses in the database': { maxLossMs: minuteMs, maxDowntimeMs: 0 },
  // These leave no mark in the log, and the same snapshot is used twice in a row.
  snapshots: { maxLossMs: 2 * dayMs, maxDowntimeMs: 12 * hourMs },
}

type Way = keyof typeof ways

const incidents: Record<string, (world: World) => Promise<void>> = {
  ...Object.fromEntries((Object.keys(ways) as Way[]).map(way => [way, (world: World) => loseData(world, way)])),
  'long downtimes': stayOff,
  'wrong clocks': useWrongClock,
  'changes of key': useAnotherAccount,
}

export const incidentNames = Object.keys(incidents)

/** How long a frontend may run before it notices a loss in the database, and restarts. */
const unawareMs = 1000

/** Runs each incident once, in a random order. Shorter runs have shorter pauses between them. */
export async function runIncidents(world: World, names: readonly string[], days: number): Promise<void> {
  for (const remaining = [...names]; remaining.length > 0;) {
    const [name] = remaining.splice(world.random.nextInt(remaining.length), 1) as [string]
    if (!(await world.wait(dayMs + world.random.nextInt((days * dayMs) / 12)))) return

    await restock(world)
    await incidents[name]?.(world)
    world.count(name)
  }
}

/** Buyers pay while the shop is off. It comes back at a market, without internet. */
async function stayOff(world: World): Promise<void> {
  rush(world)
  await world.wait(2000)
  turnOff(world)
  await world.wait(2 * dayMs + world.random.nextInt(7 * dayMs))

  await turnOnWithoutStripe(world)
  await recover(world)
}

/** The clock jumps while buyers are paying, and Stripe can't be asked about them. */
async function useWrongClock(world: World): Promise<void> {
  rush(world)
  await world.wait(2000)
  world.clockErrorMs = world.random.pick([-40, -2, 2, 40, 400]) * dayMs
  turnOff(world)

  await turnOnWithoutStripe(world)
  await startRushAndWait(world)
  await world.waitUpTo(dayMs)
  world.clockErrorMs = 0
  await recover(world)
}

/** The owner enters another account's key by mistake, and later a new key for the right one. */
async function useAnotherAccount(world: World): Promise<void> {
  rush(world)
  await world.wait(2000)
  world.apiKey = world.stripe.otherAccountKey
  await world.waitUpTo(3 * dayMs)
  await sellAtRegister(world)

  world.apiKey = `sk_live_renewed${world.now()}`
  await recover(world)
}

async function loseData(world: World, way: Way): Promise<void> {
  await startRushAndWait(world)
  const backup = world.shop.backUp()

  await goBackInTime(world, way, backup)
  if (way === 'snapshots') {
    await startRushAndWait(world)
    await goBackInTime(world, way, backup)
  }

  await recover(world)
}

async function goBackInTime(world: World, way: Way, backup: Backup): Promise<void> {
  const { maxLossMs, maxDowntimeMs } = ways[way]
  await world.waitUpTo(maxLossMs)
  await startRushAndWait(world)

  const restored = new ShopState(world.shopNow, world.removedRule)
  await restored.restore(backup, { leavesMark: way !== 'snapshots' })
  turnOff(world)
  world.lostShops.push(world.shop)
  world.shop = restored
  world.isPaused = way === 'restores on another server'

  if (way === 'losses in the database') await runUnawareServer(world)
  else await world.waitUpTo(maxDowntimeMs)

  // A later step back in time would lose the Register's sales, which Stripe knows nothing about.
  if (way === 'restores in place') await turnOnWithoutStripe(world)
  else turnOn(world)

  if (world.isPaused) {
    await world.waitUpTo(12 * hourMs)
    world.isPaused = false
  }
}

function turnOff(world: World): void {
  for (const server of world.servers) server.kill()
  world.isDown = true
}

function turnOn(world: World): void {
  world.isDown = false
  world.servers = [new Server(world)]
  world.wakeUp()
}

async function turnOnWithoutStripe(world: World): Promise<void> {
  world.stripe.beginOutage(10 * minuteMs)
  turnOn(world)
  await world.wait(5 * minuteMs)
  await sellAtRegister(world)
  await world.wait(5 * minuteMs)
}

/** The Register never waits for Stripe, and sells whatever the shop has available. */
async function sellAtRegister(world: World): Promise<void> {
  const { shop, registerUnits } = world
  for (const name of productNames.filter(name => shop.getStock(name) > 0)) {
    const units = shop.getStock(name)
    await shop.deliver(name, -units)
    registerUnits.set(name, (registerUnits.get(name) ?? 0) + units)
  }
}

async function recover(world: World): Promise<void> {
  // Buyers have been waiting for the shop.
  for (let round = 0; round < 2; round++) await startRushAndWait(world)
  do await world.wait(hourMs)
  while (!world.isCaughtUp)
  checkPaymentsHaveOrders(world)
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
async function removeSurplus({ shop, producedUnits, registerUnits }: World): Promise<void> {
  for (const [name, units] of registerUnits) producedUnits.set(name, (producedUnits.get(name) ?? 0) - units)
  registerUnits.clear()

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
