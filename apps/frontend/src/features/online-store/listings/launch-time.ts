import { BazaarError } from '@bazaar/contract'
import { exampleLaunchTime, parseLaunchTime } from '@bazaar/contract/store/launch-time'
import { quoteExcerpt } from '../../../http/validation.ts'

/** Returns the `opens` of a store or a listing in UTC. */
export function requireLaunchTime(text: string): string {
  const time = parseLaunchTime(text)
  if (time !== null) return time

  throw new BazaarError('INVALID', `opens must be a time such as ${exampleLaunchTime}, got ${quoteExcerpt(text)}`)
}
