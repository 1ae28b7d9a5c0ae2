/**
 * The `application_name` of a replica's log session, such as `bazaar order-1 1.4.0 web-2 reads format 9`. Older
 * releases have no version and host name there, and recognize a name by its two ends.
 */
import { hostname } from 'node:os'
import { newestFormat } from '@bazaar/client/log-entry'
import { bazaarVersion } from '@bazaar/contract'

export const replicaNamePrefix = 'bazaar order-'
export const formatMarker = ' reads format '

/** PostgreSQL cuts off a longer name, which would lose the format. */
const maxNameBytes = 63

/** Generated host names, such as those of pods, differ at their end. */
const keptHostEndLength = 10

const namePattern = new RegExp(`${replicaNamePrefix}(\\d+)(?: (\\S+) (\\S+))?(?:${formatMarker}\\d+)?$`)

export interface SessionName {
  readonly replicaNumber: string
  /** Null for an older release, as is `host`. */
  readonly version: string | null
  readonly host: string | null
}

/** `format` tells the leader the newest log format that the replica can read. */
export function formatApplicationName(member: string, format = newestFormat, host = hostname()): string {
  const head = `bazaar ${member} ${bazaarVersion} `
  // The host name's room doesn't depend on a lower format that the replica announces for a while.
  const room = maxNameBytes - head.length - `${formatMarker}${Math.max(format, newestFormat)}`.length
  return `${head}${shortenHost(host, room)}${formatMarker}${format}`
}

export function parseApplicationName(name: string): SessionName | null {
  const [, replicaNumber, version = null, host = null] = namePattern.exec(name) ?? []
  return replicaNumber === undefined ? null : { replicaNumber, version, host }
}

function shortenHost(host: string, maxLength: number): string {
  const ascii = host.replaceAll(/[^\w.-]/g, '_') || '_'
  if (ascii.length <= maxLength) return ascii

  const label = ascii.replace(/(?<=.)\..*/, '')
  if (label.length <= maxLength) return label
  return `${label.slice(0, maxLength - keptHostEndLength - 1)}~${label.slice(-keptHostEndLength)}`
}
