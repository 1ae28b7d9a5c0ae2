/** Merges the options of `bazaar service install` with those of the installed service. */
import { isIP } from 'node:net'
import { domainToASCII } from 'node:url'
import { backupOptionOff, type Setting, shopSettings, toEnvVarName, toFlagName } from '@bazaar/contract'
import { CommandLineError, parseSettingOptions } from '@bazaar/terminal'
import { serviceEnvironmentFile, type Variables } from './environment-file.ts'
import type { ServiceUnitOptions } from './service-unit.ts'

type SettingName = keyof typeof shopSettings

/** The settings of `bazaar up` as text, the way a user would pass them. */
type SettingInputs = Partial<Record<SettingName, string | undefined>>

interface ServiceRequest {
  /** The options of this run. An empty value resets an option to its default. */
  passed: SettingInputs
  /** The options that the service has now. */
  saved: SettingInputs
  /** The domain that Caddy should serve, and the one that it serves now. Empty for none. */
  domain: string
  savedDomain: string
}

/** The address on which Caddy reaches the shop, and from which its requests come. */
export const proxyAddress = '127.0.0.1'

/** The ports on which Caddy serves HTTP and HTTPS. */
export const proxyPorts = { http: 80, https: 443 } as const

const settingNames = Object.keys(shopSettings) as SettingName[]
const domainPattern = /^(?=.{1,253}$)(?:(?:[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?\.)+[a-z][a-z\d-]*[a-z\d]|localhost)$/

const s3Credentials = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']
const s3Variables = [...s3Credentials, 'AWS_SESSION_TOKEN', 'AWS_REGION', 'AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL']

/** Returns a domain in lowercase ASCII. The empty string, which removes the domain, stays as it is. */
export function parseDomainOption(input: string): string {
  if (input === '') return input

  // The conversion would silently drop a path, and decode percent signs.
  const domain = /[\s/\\?#%]/.test(input) ? '' : domainToASCII(input).replace(/\.$/, '')
  if (domainPattern.test(domain) && isIP(domain) === 0) return domain

  throw new CommandLineError(
    `--domain must be a domain name such as shop.example, without https:// or a port, got ${JSON.stringify(input)}`,
  )
}

export function readSettingVariables(variables: Variables): SettingInputs {
  const entries = settingNames.map(name => [name, variables[toEnvVarName(name)]])
  return Object.fromEntries(entries.filter(([, value]) => value))
}

export function toSettingVariables(inputs: SettingInputs): Variables {
  return Object.fromEntries(Object.entries(inputs).map(([name, value]) => [toEnvVarName(name), value ?? '']))
}

/** Returns the options that this run sets or resets: those that were passed, and those that the domain implies. */
export function planSettingChanges({ passed, saved, domain, savedDomain }: ServiceRequest): SettingInputs {
  const changes: SettingInputs = {}
  for (const name of settingNames) {
    const input = passed[name]
    if (input !== undefined) changes[name] = normalizeInput(name, input)
  }

  // An empty `--backup-to` ends the backups. It's saved as `off`, because a shop that is started without a value uses
  // the destination that it remembers.
  if (changes.backupTo === '') changes.backupTo = backupOptionOff

  const merged = { ...saved, ...changes }
  const proxies = merged.trustProxy ? merged.trustProxy.split(',').map(network => network.trim()) : []

  if (domain !== '') {
    if (!merged.publicUrl || domain !== savedDomain) changes.publicUrl ||= `https://${domain}`
    if (!proxies.includes(proxyAddress)) changes.trustProxy = [...proxies, proxyAddress].join(',')
    if (!merged.orders) changes.orders = 'token'
    // This keeps the sample products out of a new shop. An existing shop keeps all of its products.
    if (!merged.products) changes.products = 'none'
  } else if (savedDomain !== '') {
    if (saved.publicUrl === `https://${savedDomain}`) changes.publicUrl ??= ''
    changes.trustProxy ??= proxies.filter(network => network !== proxyAddress).join(',')
  }

  return changes
}

/** Returns every option as it is after the changes, and undefined for those that aren't set. */
export function applySettingChanges(saved: SettingInputs, changes: SettingInputs): SettingInputs {
  return Object.fromEntries(settingNames.map(name => [name, (changes[name] ?? saved[name]) || undefined]))
}

/** Throws unless the shop serves plain HTTP where only Caddy can reach it. */
export function assertFitsBehindProxy({ host = proxyAddress, port, tlsCert }: SettingInputs): void {
  const fixes = [
    ...(host === proxyAddress ? [] : [`--host ${proxyAddress}`]),
    ...(Object.values<number>(proxyPorts).includes(Number(port)) ? [`--port ${shopSettings.port.defaultValue}`] : []),
    ...(tlsCert === undefined ? [] : ["--tls-cert '' --tls-key ''"]),
  ]
  if (fixes.length === 0) return

  throw new CommandLineError(
    `with a domain, Caddy serves HTTPS and the shop listens only locally; rerun with ${fixes.join(' ')}`,
  )
}

/** Returns the secrets to take over from the environment of this run: the owner's token, and access to the bucket. */
export function planSecretChanges(backupTo: string | undefined, env: NodeJS.ProcessEnv, saved: Variables): Variables {
  const changes: Record<string, string> = env.ADMIN_TOKEN ? { ADMIN_TOKEN: env.ADMIN_TOKEN } : {}

  if (backupTo?.startsWith('s3://')) {
    // A session token belongs to one access key, and the specific endpoint variable would hide the general one.
    if (env.AWS_ACCESS_KEY_ID) changes.AWS_SESSION_TOKEN = ''
    if (env.AWS_ENDPOINT_URL) changes.AWS_ENDPOINT_URL_S3 = ''
    for (const name of s3Variables) if (env[name]) changes[name] = env[name]

    const missing = s3Credentials.filter(name => !changes[name] && !saved[name])
    if (missing.length > 0) {
      throw new CommandLineError(
        `--backup-to s3:// needs ${missing.join(' and ')}; add ${missing.length > 1 ? 'them' : 'it'} to ` +
          `${serviceEnvironmentFile}, or run sudo with --preserve-env, because it removes your variables`,
      )
    }
  }

  for (const [name, value] of Object.entries(changes)) assertSingleLine(name, value)
  return changes
}

/** Throws for values that a unit file can't hold as plain text. */
export function assertFitsInUnit({
  user,
  host,
  dataDirectory,
}: Pick<ServiceUnitOptions, 'user' | 'host' | 'dataDirectory'>): void {
  if (!/^\w[\w.@-]*$/.test(user)) throw new CommandLineError(`--user must be a user name, got ${JSON.stringify(user)}`)
  if (!/^[\w.:-]+$/.test(host)) throw new CommandLineError(`--host must be an address, got ${JSON.stringify(host)}`)

  assertUnquotedPathFits('--data', dataDirectory)
}

/** Directives such as `WorkingDirectory` and `EnvironmentFile` take no quotes, so some paths can't be written there. */
export function assertUnquotedPathFits(option: string, path: string): void {
  assertSingleLine(option, path)
  if (/[\s\\]$/.test(path)) throw new CommandLineError(`${option} can't end with a space or a backslash`)
}

/** Doesn't quote the value, because it may be a secret. */
function assertSingleLine(label: string, value: string): void {
  if (/\p{Cc}/u.test(value)) throw new CommandLineError(`${label} can't contain line breaks or control characters`)
}

/** Validates an option. A setting that is text is saved in its parsed form, which makes paths absolute. */
function normalizeInput(name: SettingName, input: string): string {
  if (input === '') return input
  assertSingleLine(`--${toFlagName(name)}`, input)

  const settings: Record<string, Setting<unknown>> = { [name]: shopSettings[name] }
  const value = parseSettingOptions(settings, { [name]: input })[name]
  return typeof value === 'string' ? value : input
}
