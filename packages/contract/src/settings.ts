import { isIP } from 'node:net'
import { resolve } from 'node:path'
import { normalizeTimeZone, timeZoneHint } from './days.ts'
import { quantityMax } from './limits.ts'
import { getCurrencyDecimals } from './money.ts'
import { splitPostgresUrl } from './postgres-url.ts'

/** An upper bound for `--replicas`. Each further replica lengthens the worst-case leader election. */
export const maxReplicas = 9
export const maxCatalogs = 9
export const maxCacheEntries = 1_000_000
export const maxPort = 65_535

/** The largest rate limit that the owner can set: how many requests one IP address may send in a second. */
export const maxRateLimit = 1_000_000
export const maxRestockIntervalMs = 24 * 60 * 60 * 1000

/** The longest acceptable network round-trip time between a shop's machines. A slower machine is treated as down. */
export const maxRoundTripMs = 250
const itemsMax = 100

/** A setting of `bazaar up`. For example, the user gives `rateLimit` as `--rate-limit` or as `BAZAAR_RATE_LIMIT`. */
export interface Setting<Value> {
  readonly hint: string
  readonly help: string
  readonly defaultValue: Value
  /** Converts the user's text. Throws an Error such as "must be a file"; the caller puts the setting's name before it. */
  parse(words: string): Value
}

type Settings = Readonly<Record<string, Setting<unknown>>>
export type SettingValues<Known extends Settings> = { [Name in keyof Known]: ReturnType<Known[Name]['parse']> }

export const frontendSettings = {
  port: number('N', 'TCP port; 0 means any free port', 8080, 0, maxPort),
  host: setting(
    'ADDRESS',
    'address to listen on (127.0.0.1; with --class 0.0.0.0, which means all)',
    '127.0.0.1',
    'an address',
    notEmpty,
  ),
  catalogs: number('N', 'how many catalog processes', 1, 1, maxCatalogs),
  cache: number('N|off', 'how many products the cache holds', 10, 0, maxCacheEntries),
  /** Who may order. Null if the option is not given; the shop then keeps the value from its last start. */
  orders: choice(
    ['open', 'token'],
    'who may order one product and read that order: everybody (open), or only people with a token; later starts keep this setting',
    null,
  ),
  currency: setting(
    'EUR',
    'the currency of the prices; it also decides how many decimals a price has',
    '',
    'a code of ISO 4217, such as EUR',
    words =>
      getCurrencyDecimals(words.trim().toUpperCase()) === null ? undefined : notEmpty(words.trim().toUpperCase()),
  ),
  cors: list(
    'ORIGIN,…',
    'other web sites whose pages may use the shop, such as https://shop.example; * means all sites',
    'origins such as https://shop.example',
    originOf,
  ),
  rateLimit: setting(
    'N|off',
    'how many requests one address may send in a second; requests with a token do not count',
    0,
    `off or an integer 1..${maxRateLimit}`,
    words => integer(words, 0, maxRateLimit),
  ),
  trustProxy: list(
    'CIDR,…',
    'addresses of your proxies, such as 10.0.0.0/8; the shop believes what they say about the address of a client',
    'networks such as 10.0.0.0/8',
    words => (isNetwork(words) ? words : undefined),
  ),
  tlsCert: file('certificate for HTTPS; the shop reads it again when it changes'),
  tlsKey: file('the private key of the certificate'),
}

export const shopSettings = {
  ...frontendSettings,
  replicas: setting('N', 'how many order replicas; an odd number (3)', 3, `an odd integer 1..${maxReplicas}`, words => {
    const count = integer(words, 1, maxReplicas) ?? 0
    return count % 2 === 1 ? count : undefined
  }),
  database: {
    hint: 'URL',
    help: 'keep the orders in this PostgreSQL database: postgres://user:password@host/name; better use the variable BAZAAR_DATABASE, because other users of the machine can see options',
    defaultValue: '',
    /** Checks the address of the database. The error does not show the address, because it contains a password. */
    parse(words: string): string {
      splitPostgresUrl(words)
      return words
    },
  },
  machines: list(
    'NAME=HOST:PORT,…',
    'run the shop on these machines, with one replica on each; give the same list to all of them',
    'machines such as a=10.0.0.1:7000',
    words => (parseNodeAddress(words) === null ? undefined : words),
  ),
  machine: setting('NAME', 'which of the machines this one is', '', 'a name', notEmpty),
  clusterKey: file('the secret with which the machines know each other; make it with: openssl rand -hex 32'),
  products: setting(
    'FILE|none',
    'your products: a workbook (.xlsx) or CSV file from a spreadsheet or another shop, or a JSON file; none opens a shop without products',
    '',
    'a file',
    words => (words === 'none' ? words : fileOf(words)),
  ),
  restock: setting<number | null>(
    'TIME|off',
    'how often the shop restocks products that are sold out; without this option, it restocks only the twelve sample products, every 10s',
    null,
    'off or a time like 500ms, 10s or 2m, at most 24h',
    words => parseDurationMs(words, maxRestockIntervalMs),
  ),
  stock: number(
    'N',
    'stock of products that have no quantity in your file, at first and after each restock',
    100,
    0,
    quantityMax,
  ),
  timeZone: setting(
    'Europe/Berlin',
    "the time zone in which the days of the shop begin (the machine's); each zone counts once, so that bazaar clock or the page can change it",
    '',
    timeZoneHint,
    normalizeTimeZone,
  ),
  logs: choice(
    ['files', 'stdout'],
    'where the processes write their messages: only to files, or also to standard output (files)',
    'files',
  ),
}

/** Reads one machine of `--machines`, such as `a=10.0.0.1:7000` or `a=[fd00::1]:7000`; null for any other text. */
export function parseNodeAddress(words: string): { name: string; host: string; port: number } | null {
  const [, name, ipv6, other = '', digits = ''] = /^([\w-]+)=(?:\[([\da-f:]+)\]|([\w.-]+)):(\d+)$/i.exec(words) ?? []
  const port = integer(digits, 1, maxPort)
  return name === undefined || port === undefined ? null : { name, host: ipv6 ?? other, port }
}

export function toFlagName(name: string): string {
  return name.replace(/[A-Z]/g, letter => `-${letter.toLowerCase()}`)
}

export function toEnvVarName(name: string): string {
  return `BAZAAR_${toFlagName(name).replaceAll('-', '_').toUpperCase()}`
}

/** Reads all settings. `given` returns the user's text for a setting, and `refuse` throws an error if this text is wrong. */
export function parseSettings<Known extends Settings>(
  settings: Known,
  given: (name: string) => string | undefined,
  refuse: (name: string, why: string) => never,
): SettingValues<Known> {
  const valueFor = (name: string, { defaultValue, parse }: Setting<unknown>) => {
    const words = given(name)
    try {
      return words === undefined ? defaultValue : parse(words)
    } catch (error) {
      return refuse(name, (error as Error).message)
    }
  }

  const values = Object.entries(settings).map(([name, each]) => [name, valueFor(name, each)])
  return Object.fromEntries(values) as SettingValues<Known>
}

export function getDefaultValues<Known extends Settings>(settings: Known): SettingValues<Known> {
  return Object.fromEntries(
    Object.entries(settings).map(([name, { defaultValue }]) => [name, defaultValue]),
  ) as SettingValues<Known>
}

export function toEnvVars<Known extends Settings>(
  settings: Known,
  values: SettingValues<Known>,
): Record<string, string> {
  return Object.fromEntries(Object.keys(settings).map(name => [toEnvVarName(name), String(values[name] ?? '')]))
}

/** Converts texts such as `500ms`, `10s`, `2m` or `1h` to ms, and `off` to 0. Returns undefined for any other text. */
export function parseDurationMs(words: string, maxMs: number): number | undefined {
  if (words === 'off') return 0
  const [, count, unit = ''] = /^(\d+(?:\.\d+)?)(ms|s|m|h)$/.exec(words) ?? []
  const ms = Math.round(Number(count) * ({ ms: 1, s: 1000, m: 60_000, h: 3_600_000 }[unit] ?? Number.NaN))
  return ms >= 1 && ms <= maxMs ? ms : undefined
}

function setting<Value>(
  hint: string,
  help: string,
  usual: Value,
  rule: string,
  read: (words: string) => Value | undefined,
): Setting<Value> {
  return {
    hint,
    help,
    defaultValue: usual,
    parse(words) {
      const value = read(words)
      if (value === undefined) throw new Error(`must be ${rule}, got ${JSON.stringify(words)}`)
      return value
    },
  }
}

function number(hint: string, help: string, usual: number, min: number, max: number): Setting<number> {
  return setting(hint, `${help} (${usual})`, usual, `an integer ${min}..${max}`, words => integer(words, min, max))
}

function choice<Word extends string, Usual extends Word | null>(words: readonly Word[], help: string, usual: Usual) {
  return setting<Word | Usual>(words.join('|'), help, usual, words.join(' or '), given =>
    words.find(word => word === given),
  )
}

function list(hint: string, help: string, rule: string, read: (item: string) => string | undefined) {
  return setting<readonly string[]>(hint, help, [], `${rule}, at most ${itemsMax}`, words => {
    const items = words.split(',').map(item => read(item.trim()))
    return items.length > itemsMax || items.includes(undefined) ? undefined : (items as string[])
  })
}

function file(help: string): Setting<string> {
  return setting('FILE', help, '', 'a file', fileOf)
}

/** Makes a path absolute, because the shop's processes run in the data folder, not in the user's working directory. */
function fileOf(words: string): string | undefined {
  return words === '' ? undefined : resolve(words)
}

/** Rejects an empty text by returning undefined. Shells pass an empty text if a variable is not set. */
function notEmpty(words: string): string | undefined {
  return words === '' ? undefined : words
}

function integer(words: string, min: number, max: number): number | undefined {
  const value = words === 'off' && min === 0 ? 0 : words.trim() === '' ? Number.NaN : Number(words)
  return Number.isInteger(value) && value >= min && value <= max ? value : undefined
}

/** The origin of a web site as browsers send it: in lower case, and without the standard port. `*` means all origins. */
function originOf(words: string): string | undefined {
  const url = URL.parse(words)
  if (words === '*') return words
  const isOrigin =
    url !== null && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/` && !/[?#]/.test(words)

  return isOrigin ? url.origin : undefined
}

function isNetwork(words: string): boolean {
  const [address = '', bits, ...rest] = words.split('/')
  const bitsMax = { 0: -1, 4: 32, 6: 128 }[isIP(address)] ?? -1
  const hasBits = bits === undefined ? bitsMax > 0 : /^[1-9]\d{0,2}$/.test(bits) && Number(bits) <= bitsMax
  return hasBits && rest.length === 0
}
