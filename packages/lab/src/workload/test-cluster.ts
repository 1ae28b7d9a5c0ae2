import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isInterrupted, progress, projectRoot } from '@bazaar/cli/terminal'
import { type Cluster, ClusterError, type ClusterOptions, type SupervisorStatus, startCluster } from '@bazaar/cluster'
import type { CheckoutClient } from './checkout-client.ts'
import type { CleanupStack } from './cleanup.ts'

/** Units of each product in a benchmark's test shop: more than it can ever sell. */
const benchStock = 1_000_000

/** The options of a test shop. `preload` is the number of orders to generate in its log before the test starts. */
export type TestClusterOptions = Pick<ClusterOptions, 'stock' | 'cache' | 'database'> & { preload?: number }

/** Starts a test shop, which never restocks. The clean-up stops the shop and deletes its temporary folder. */
export function startTestCluster(
  { preload = 0, ...options }: TestClusterOptions,
  cleanUp: CleanupStack,
): Promise<Cluster> {
  if (isInterrupted()) throw new Error('interrupted')

  progress.startStage(preload === 0 ? 'starting the shop' : `storing ${preload} orders`, null)
  const data = mkdtempSync(join(tmpdir(), 'bazaar-bench-'))
  const interruption = new AbortController()
  const settings = { restock: 0, stock: benchStock, ...options, data, signal: interruption.signal }
  const starting = (preload === 0 ? Promise.resolve() : fill(settings, preload)).then(() => startCluster(settings))
  cleanUp.add(async () => {
    interruption.abort(new Error('interrupted'))
    await (await starting.catch(() => null))?.stop()
    rmSync(data, { recursive: true, force: true })
  })

  return starting
}

/** Preloads a test shop with orders. It first starts and stops the shop once, to create the products that the orders need. */
async function fill(settings: ClusterOptions & { signal: AbortSignal }, orders: number): Promise<void> {
  await (await startCluster(settings)).stop()
  settings.signal.throwIfAborted()
  const args = [join(projectRoot, 'apps/order/dist/preload.js'), '--data', settings.data, '--orders', String(orders)]
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'inherit'] })
  settings.signal.addEventListener('abort', () => child.kill('SIGKILL'))

  const [status] = await once(child, 'exit')
  settings.signal.throwIfAborted()
  if (status !== 0) throw new ClusterError('DATA_NOT_WRITABLE', `${orders} orders could not be stored`)
}

/** Polls `missing` until it returns null. On a timeout, throws an error with the last text that `missing` returned. */
export async function pollUntilReady(
  missing: () => Promise<string | null>,
  timeoutMs: number,
  pollMs = 50,
): Promise<void> {
  for (const deadline = performance.now() + timeoutMs; ; await sleep(pollMs)) {
    const what = await missing()
    if (what === null) return
    if (performance.now() > deadline) throw new Error(`after ${timeoutMs / 1000} s ${what}`)
  }
}

const settleTimeoutMs = 30_000

/** Waits until all processes are up and in sync, and no reservation is open. Throws after 30 s with the reason. */
export async function waitForConvergence(cluster: Cluster, checkout: CheckoutClient): Promise<SupervisorStatus> {
  await pollUntilReady(async () => {
    const isHolding = await checkout.hasReservations().catch(() => true)
    return findConvergenceBlocker(await cluster.status()) ?? (isHolding ? 'an order is held' : null)
  }, settleTimeoutMs)

  return cluster.status()
}

/** Waits until a new shop has upgraded its log format. Until then, it refuses multi-product orders and reservations. */
export async function waitForCartSupport(checkout: CheckoutClient): Promise<void> {
  await pollUntilReady(async () => ((await checkout.supportsCarts()) ? null : 'no baskets are taken'), settleTimeoutMs)
}

export function findConvergenceBlocker({ leader, processes }: SupervisorStatus): string | null {
  const down = processes.find(process => process.state !== 'up')
  if (down !== undefined) return `${down.name} is ${down.state}`

  const index = processes.find(process => process.name === leader)?.lastIndex ?? null
  if (index === null) return 'nobody leads'

  for (const { name, lastIndex, commitIndex, appliedIndex } of processes) {
    if (name.startsWith('frontend-')) continue
    const indexes = name.startsWith('order-') ? [lastIndex, commitIndex, appliedIndex] : [appliedIndex]
    if (indexes.some(at => at !== index)) return `${name} is at ${indexes.join('/')} of ${index}`
  }

  return null
}
