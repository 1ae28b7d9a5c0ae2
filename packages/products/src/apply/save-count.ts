import type { ImportPlan } from '../import/import-plan.ts'
import { phrase } from '../model/phrase.ts'
import { limitCountToAvailable } from '../model/short-count.ts'
import { quoteValue } from '../model/validation.ts'
import type { ImportTarget } from './target.ts'

/** A short count may take several attempts, because a sale after reading the stock leaves fewer units to remove. */
const maxCountAttempts = 10

/** Steady orders overtake every attempt to remove all units. Removing this share in between leaves them only a few. */
const partialShare = 0.9

type CountResult = { shortage: number } | { rejection: string }

/** Saves a count, but removes no more units than are available. `shortage` is how many the open orders then lack. */
export async function saveCount(
  target: ImportTarget,
  { name, counted, seen }: ImportPlan['counts'][number],
): Promise<CountResult> {
  const path = `/products/${encodeURIComponent(name)}` as const
  const send = (body: { counted: number; seen: number }) => target.send({ method: 'POST', path: `${path}/stock`, body })
  let body = { counted, seen }
  let result: CountResult = { shortage: 0 }
  let removed = 0

  for (let attempt = 1; attempt <= maxCountAttempts; attempt++) {
    const saved = await send(body)
    if ('data' in saved) return result
    if (saved.error.reason !== 'OUT_OF_STOCK') return { rejection: saved.error.message }

    const part = attempt > 2 ? Math.floor((body.seen - counted) * partialShare) : 0
    if (part > 0 && 'data' in (await send({ ...body, seen: counted + part }))) removed += part

    const product = await target.send({ method: 'GET', path })
    if ('error' in product) return { rejection: product.error.message }

    // Someone else may have saved the same count since the preview. Its units must not be removed twice.
    const { quantity, onShelf = quantity } = product.data
    if (onShelf === counted && removed === 0) return { shortage: 0 }

    const limited = limitCountToAvailable(counted, seen - removed, quantity)
    body = limited.body
    result = limited.shortage === 0 ? { shortage: 0 } : explainSellOut(name, onShelf - quantity - counted)
  }

  const problem = phrase('still for sale, because its stock kept changing; import the file again')
  return { rejection: `${quoteValue(name)}: ${problem}` }
}

/**
 * If the count covers the open orders, the stock has fallen since the preview. After sales, nothing is left, but after
 * someone else's correction, some units are. The import can't tell which, so it sells none, and says so.
 */
function explainSellOut(name: string, shortage: number): CountResult {
  if (shortage >= 0) return { shortage }

  const problem = phrase('now sold out, because its stock fell during the import; count it again')
  return { rejection: `${quoteValue(name)}: ${problem}` }
}
