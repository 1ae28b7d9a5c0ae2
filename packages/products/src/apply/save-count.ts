import type { ImportPlan } from '../import/import-plan.ts'
import { phrase } from '../model/phrase.ts'
import { limitCountToAvailable } from '../model/short-count.ts'
import { quoteValue } from '../model/validation.ts'
import type { ImportTarget } from './target.ts'

/** How often a count is sent. A sale between reading the stock and saving the count leaves fewer units to remove. */
const maxCountAttempts = 10

/** Saves a count, but removes no more units than are available. `shortage` is how many the open orders then lack. */
export async function saveCount(
  target: ImportTarget,
  { name, counted, seen }: ImportPlan['counts'][number],
): Promise<{ shortage: number } | { rejection: string }> {
  const path = `/products/${encodeURIComponent(name)}` as const
  let count = { body: { counted, seen }, shortage: 0 }

  for (let attempt = 1; attempt <= maxCountAttempts; attempt++) {
    const saved = await target.send({ method: 'POST', path: `${path}/stock`, body: count.body })
    if ('data' in saved) return { shortage: count.shortage }
    if (saved.error.reason !== 'OUT_OF_STOCK') return { rejection: saved.error.message }

    const product = await target.send({ method: 'GET', path })
    if ('error' in product) return { rejection: product.error.message }

    // Someone else may have saved the same count since the preview. Its units must not be removed twice.
    if (product.data.onShelf === counted) return { shortage: 0 }
    count = limitCountToAvailable(counted, seen, product.data.quantity)
  }

  const problem = phrase('still for sale, because its stock kept changing; import the file again')
  return { rejection: `${quoteValue(name)}: ${problem}` }
}
