import { contextKeyDescriptions } from '@bazaar/cli/deploy'
import { isWithinEditDistance } from '@bazaar/terminal'

const knownKeys = Object.keys(contextKeyDescriptions)

/** A shorter key is one edit away from unrelated words, as `ami` is from `api`. */
const minFuzzyKeyLength = 4

/**
 * Returns a message for each key that looks like one of ours. The CDK accepts any key, so `order=token` would leave the
 * shop open to anyone. All other keys belong to the CDK or the user.
 */
export function describeContextTypos(keys: readonly string[]): string[] {
  const unknownKeys = keys.filter(key => !knownKeys.includes(key) && !key.includes(':'))

  return unknownKeys.flatMap(key => {
    const similar = findSimilarKeys(key)
    return similar.length === 0 ? [] : `unknown context key ${key}; did you mean ${similar.join(' or ')}?`
  })
}

function findSimilarKeys(key: string): string[] {
  const letters = key.toLowerCase().replaceAll(/[^\p{L}\d]/gu, '')
  const equal = knownKeys.filter(known => known.toLowerCase() === letters)
  if (equal.length > 0) return equal

  return knownKeys.filter(
    known => known.length >= minFuzzyKeyLength && isWithinEditDistance(letters, known.toLowerCase(), 1),
  )
}
