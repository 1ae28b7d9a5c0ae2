import type { LogEvent } from '@bazaar/contract'

/** The newest log format that this release can read. Do not move it: `deploy` reads it from this file in other git commits. */
export const newestFormat = 5

/** An error message if this log entry switches the log to a format that is too new for this release; otherwise null. */
export function getUnsupportedFormatMessage(fact: LogEvent): string | null {
  if (fact.type !== 'format' || fact.version <= newestFormat) return null
  const needed =
    fact.release === undefined ? 'the newer release that wrote it' : `release ${fact.release} or a later one`
  return `the log has format ${fact.version}, and this release of Bazaar reads no newer one than ${newestFormat}: install ${needed}`
}
