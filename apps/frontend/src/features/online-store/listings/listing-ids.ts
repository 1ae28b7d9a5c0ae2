import { hash } from 'node:crypto'
import { slugify } from '@bazaar/contract'

/** How many base-36 digits of a hash tell apart names with the same slug. That is 41 bits. */
const suffixLength = 8

/** The slug of a name or title that has no Latin letters or digits. */
const fallbackSlug = 'product'

/**
 * Returns an id for the listing of a SKU that is in no saved listing. It depends only on the product's name, which
 * never changes, so all servers agree on it without storing anything. Later attempts are for when an id is taken.
 */
function getImplicitListingId(name: string, attempt: number): string {
  const slug = slugify(name)
  if (slug === name && attempt === 0) return slug

  return `${slug || fallbackSlug}-${hashToDigits(`${attempt} ${name}`)}`
}

/** Returns `getImplicitListingId` with a memory, because every new product makes the server ask for all ids again. */
export function createImplicitIdCache(): typeof getImplicitListingId {
  const firstAttempts = new Map<string, string>()

  return (name, attempt) => {
    if (attempt > 0) return getImplicitListingId(name, attempt)

    const id = firstAttempts.get(name) ?? getImplicitListingId(name, 0)
    firstAttempts.set(name, id)
    return id
  }
}

/** Returns the title's slug, with a number added if that is taken. */
export function chooseListingId(title: string, isTaken: (id: string) => boolean): string {
  const slug = slugify(title) || `${fallbackSlug}-${hashToDigits(title)}`

  let id = slug
  for (let number = 2; isTaken(id); number++) id = `${slug}-${number}`
  return id
}

export function hashToDigits(text: string): string {
  const number = Number.parseInt(hash('sha256', text).slice(0, 13), 16)
  return number.toString(36).padStart(suffixLength, '0').slice(-suffixLength)
}
