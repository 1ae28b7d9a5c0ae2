// Parsers for the values of flags and environment variables. Unless noted, each returns undefined for invalid input.

import { isIP } from 'node:net'
import { resolve } from 'node:path'
import { getCurrencyDecimals } from '../rules/money.ts'

/** TCP port numbers have 16 bits. */
export const maxPort = 65_535

/** The longest public URL. A checkout's return URL begins with it, and is limited too. */
const maxPublicUrlLength = 500

const msPerUnit: Record<string, number> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 }
const nodeAddressPattern = /^([\w-]+)=(?:\[([\da-f:]+)\]|([\w.-]+)):(\d+)$/i
const hostnamePattern = /^([\w-]+(\.[\w-]+)*\.?|\[[\da-f:]+\])$/
const urlPathPattern = /^(\/([\w.~-]|%[\da-f]{2})+)*$/i

/** Rejects the empty string, which is what a shell passes for an unset variable. */
export function parseNonEmpty(input: string): string | undefined {
  return input === '' ? undefined : input
}

/** Makes a path absolute, because the shop's processes run in the data directory, not the user's working directory. */
export function parsePath(input: string): string | undefined {
  return input === '' ? undefined : resolve(input)
}

/** Parses an integer within a range. If the range starts at 0, `off` means 0. */
export function parseInteger(input: string, min: number, max: number): number | undefined {
  if (input === 'off' && min === 0) return 0
  if (input.trim() === '') return undefined

  const value = Number(input)
  return Number.isInteger(value) && value >= min && value <= max ? value : undefined
}

/** Converts a duration such as `500ms`, `10s`, `2m`, or `1h` to milliseconds, and `off` to 0. */
export function parseDurationMs(input: string, maxMs: number): number | undefined {
  if (input === 'off') return 0

  const [, amount, unit = ''] = /^(\d+(?:\.\d+)?)(ms|s|m|h)$/.exec(input) ?? []
  const unitMs = msPerUnit[unit]
  if (unitMs === undefined) return undefined

  const ms = Math.round(Number(amount) * unitMs)
  return ms >= 1 && ms <= maxMs ? ms : undefined
}

export function parseCurrency(input: string): string | undefined {
  const code = input.trim().toUpperCase()
  return code === '' || getCurrencyDecimals(code) === null ? undefined : code
}

/** Normalizes an origin to what browsers send: lowercase and without the default port. `*` means all origins. */
export function parseOrigin(input: string): string | undefined {
  if (input === '*') return input

  const url = URL.parse(input)
  if (url === null || !/^https?:$/.test(url.protocol)) return undefined

  const isBareOrigin = url.href === `${url.origin}/` && !/[?#]/.test(input)
  return isBareOrigin ? url.origin : undefined
}

/**
 * Normalizes a URL to what browsers use: a lowercase ASCII host, no default port, and no trailing slash.
 *
 * @throws Error that says what is wrong with it
 */
export function parsePublicUrl(input: string): string {
  // This error doesn't quote the input, because it may contain a password.
  if (input.includes('@')) throw new Error('must not contain a user name or password')

  const reject = (rule: string) => new Error(`must ${rule}, got ${JSON.stringify(input)}`)
  const url = /^https?:\/\/\S+$/i.test(input.trim()) ? URL.parse(input.trim()) : null
  if (url === null || !hostnamePattern.test(url.hostname)) throw reject('be a full URL such as https://shop.example')
  if (/[?#]/.test(input)) throw reject('not contain ? or #')

  const isListenAddress = url.hostname === '0.0.0.0' || url.hostname === '[::]' || url.port === '0'
  if (isListenAddress) throw reject('be a URL that customers can open, not an address to listen on')

  const path = url.pathname.replace(/\/+$/, '')
  if (!urlPathPattern.test(path)) throw reject('have a path of letters, digits and hyphens, such as /store')

  const publicUrl = url.origin + path
  if (publicUrl.length > maxPublicUrlLength) throw reject(`have at most ${maxPublicUrlLength} characters`)
  return publicUrl
}

/** Accepts an IP address or a CIDR range such as `10.0.0.0/8`. */
export function parseNetwork(input: string): string | undefined {
  const [address = '', prefixLength, ...rest] = input.split('/')
  const ipVersion = isIP(address)
  if (ipVersion === 0 || rest.length > 0) return undefined
  if (prefixLength === undefined) return input

  const maxPrefixLength = ipVersion === 4 ? 32 : 128
  return /^[1-9]\d{0,2}$/.test(prefixLength) && Number(prefixLength) <= maxPrefixLength ? input : undefined
}

/** Parses one node of `--machines`, such as `a=10.0.0.1:7000` or `a=[fd00::1]:7000`. Returns null if it's invalid. */
export function parseNodeAddress(input: string): { name: string; host: string; port: number } | null {
  const [, name, ipv6Host, host = '', portText = ''] = nodeAddressPattern.exec(input) ?? []
  const port = parseInteger(portText, 1, maxPort)
  if (name === undefined || port === undefined) return null

  return { name, host: ipv6Host ?? host, port }
}
