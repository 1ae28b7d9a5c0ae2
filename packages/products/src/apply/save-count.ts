/**
 * A count is saved as a difference, so that it doesn't undo the sales and deliveries since the plan was made. If
 * someone else has counted the product since then, the difference is out of date, and their count is kept.
 */
import type { PlannedCount } from '../import/import-plan.ts'
import { phrase } from '../model/phrase.ts'
import { limitCountToAvailable } from '../model/short-count.ts'
import { quoteValue } from '../model/validation.ts'
import type { ImportResponse, ImportTarget } from './target.ts'

/** A short count may take several attempts, because a sale after reading the stock leaves fewer units to remove. */
const maxCountAttempts = 20

/**
 * While orders keep arriving, removing all available units fails every time. After `attemptsBeforePartial`, every other
 * attempt therefore removes only this share of them, which leaves little to sell.
 */
const partialShare = 0.9
const attemptsBeforePartial = 3

type CountResult = { shortage: number } | { rejection: string }

/** Saves a count, but removes no more units than are available. `shortage` is how many the open orders then lack. */
export async function saveCount(target: ImportTarget, count: PlannedCount): Promise<CountResult> {
  const { name, counted } = count
  const path = `/products/${encodeURIComponent(name)}` as const
  let { seen, ifCorrections } = count
  let body = { counted, seen }
  let result: CountResult = { shortage: 0 }

  for (let attempt = 1; attempt <= maxCountAttempts; attempt++) {
    const part = Math.floor((body.seen - counted) * partialShare)
    const isPartial = attempt > attemptsBeforePartial && attempt % 2 === 0 && part > 0
    const change = { ...body, ...(isPartial && { seen: counted + part }), ifCorrections }
    const saved = await target.send({ method: 'POST', path: `${path}/stock`, body: change })
    let wasRecounted = false

    if ('data' in saved) {
      if (!isPartial) return result
      seen -= part
      if (ifCorrections !== undefined) ifCorrections++
    } else if (saved.error.reason === 'CHANGED' && ifCorrections !== undefined) {
      const later = await readLaterCorrections(target, name, ifCorrections)
      if ('error' in later) return { rejection: later.error.message }
      wasRecounted = later.wasRecounted
      ifCorrections = later.total
    } else if (saved.error.reason !== 'OUT_OF_STOCK') {
      return { rejection: saved.error.message }
    }

    const product = await target.send({ method: 'GET', path })
    if ('error' in product) return { rejection: product.error.message }

    const { quantity, onShelf = quantity } = product.data
    if (wasRecounted && onShelf === counted) return { shortage: 0 }
    if (wasRecounted) return reject(name, phrase('someone else counted it during the import; check its stock'))

    const limited = limitCountToAvailable(counted, seen, quantity)
    body = limited.body
    result = limited.shortage === 0 ? { shortage: 0 } : explainSellOut(name, onShelf - quantity - counted)
  }

  return reject(name, phrase('still for sale, because its stock kept changing; import the file again'))
}

/** Reads the corrections after the first `known`. `wasRecounted` means that a count changed its stock. */
async function readLaterCorrections(
  target: ImportTarget,
  name: string,
  known: number,
): Promise<ImportResponse<{ total: number; wasRecounted: boolean }>> {
  const path = `/products/${encodeURIComponent(name)}/history` as const
  let page = await target.send({ method: 'GET', path })
  if ('error' in page) return page

  const total = page.corrections ?? known
  let unread = total - known

  while (true) {
    const corrections = page.data.filter(({ what }) => what === 'counted' || what === 'stocked').slice(0, unread)
    const wasRecounted = corrections.some(({ what, change }) => what === 'counted' && change !== 0)
    unread -= corrections.length
    if (wasRecounted || unread <= 0 || page.next === null) return { total, wasRecounted }

    const before: string = page.next
    page = await target.send({ method: 'GET', path: `${path}?before=${before}` })
    if ('error' in page) return page
  }
}

/**
 * A negative `shortage` means that the count covers the open orders, so the product sold out because units left the
 * stock during the import. If someone wrote off the same units that the count lacks, some are still on the shelf.
 */
function explainSellOut(name: string, shortage: number): CountResult {
  if (shortage >= 0) return { shortage }
  return reject(name, phrase('now sold out, because its stock fell during the import; count it again'))
}

const reject = (name: string, problem: string): CountResult => ({ rejection: `${quoteValue(name)}: ${problem}` })
