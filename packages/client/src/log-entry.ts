import type { Fact } from '@bazaar/contract'

/** The newest log format that this release can read. `deploy` searches other commits for this line, so it must stay here. */
export const newestFormat = 5

/** If the entry begins a format that this release cannot read, a sentence for the shop's owner; otherwise null. */
export function tooNew(fact: Fact): string | null {
  if (fact.type !== 'format' || fact.version <= newestFormat) return null
  const needed = fact.release === undefined ? 'the newer release that wrote it' : `release ${fact.release} or a later one`
  return `the log has format ${fact.version}, and this release of Bazaar reads no newer one than ${newestFormat}: install ${needed}`
}
