import { randomUUID } from 'node:crypto'
import { BazaarError, type ErrorBody, sleep, systemClock } from '@bazaar/contract'
import { type ImportPlan, quoteValue } from '@bazaar/products'
import type { ShopConnection } from '../shop-connection.ts'

/** Even with the longest SKUs and titles, a batch of this size stays below 1 MiB. */
const productsPerBatch = 300
const maxConcurrentRequests = 32

/** A batch is retried while any product gets a 503, which the shop returns while it upgrades its log format. */
const maxBatchAttempts = 60
const retryDelayMs = 500

type ProductResult = Partial<ErrorBody> & { name: string }

/** Applies an import plan to a running shop. Returns a message for each change that the shop rejected. */
export async function applyImportPlan(plan: ImportPlan, shop: ShopConnection): Promise<string[]> {
  const productErrors = await saveProducts(plan.changes, shop)
  const stockErrors = await applyCountsAndRemovals(plan, shop)
  return [...productErrors, ...stockErrors]
}

async function saveProducts(changes: ImportPlan['changes'], shop: ShopConnection): Promise<string[]> {
  const errors: string[] = []
  for (let start = 0; start < changes.length; start += productsPerBatch) {
    const results = await saveBatch(changes.slice(start, start + productsPerBatch), shop)
    for (const { name, error } of results) {
      if (error !== undefined) errors.push(`${quoteValue(name)}: ${error.message}`)
    }
  }

  return errors
}

async function saveBatch(batch: ImportPlan['changes'], { requester }: ShopConnection): Promise<ProductResult[]> {
  const headers = { 'idempotency-key': randomUUID() }

  for (let attempt = 1; ; attempt++) {
    const { body } = await requester.call('PUT', '/products', JSON.stringify(batch), { headers })
    const results = (body as { data: ProductResult[] }).data
    const shouldRetry = results.some(({ error }) => error?.code === 503)
    if (!shouldRetry || attempt === maxBatchAttempts) return results

    await sleep(systemClock, retryDelayMs)
  }
}

/** Stock counts and removals have no batch endpoint, so a pool of workers sends them one by one. */
async function applyCountsAndRemovals(plan: ImportPlan, { client }: ShopConnection): Promise<string[]> {
  const errors: string[] = []
  const pendingRequests = [
    ...plan.counts.map(
      ({ name, counted, seen }) =>
        () =>
          client.addStock(name, { counted, seen }),
    ),
    ...plan.gone.map(name => () => client.withdrawProduct(name)),
  ].values()

  // The workers share one iterator, so each request is sent exactly once.
  const runWorker = async () => {
    for (const sendRequest of pendingRequests) {
      try {
        await sendRequest()
      } catch (error) {
        if (!(error instanceof BazaarError) || error.code >= 500) throw error
        errors.push(error.message)
      }
    }
  }

  await Promise.all(Array.from({ length: maxConcurrentRequests }, runWorker))
  return errors
}
