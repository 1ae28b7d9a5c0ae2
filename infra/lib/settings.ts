import { parseSettings, shopSettings, toEnvVarName } from '@bazaar/contract'
import type { GitCheckout } from './git-checkout.ts'

export type StackSettings = ReturnType<typeof parseStackSettings>

/** Default values for settings, taken from the AWS credentials and from this git checkout. */
type Surroundings = GitCheckout & Record<'account' | 'region', string | undefined>

const httpPort = 80
const port = { ...shopSettings.port, help: `public port (${httpPort})`, defaultValue: httpPort }
const { cache, replicas, restock, orders, rateLimit, currency, cors, stock, timeZone } = shopSettings

/** The settings that are passed to the shop on the machine as command-line options. */
const asOptions = { port, cache, replicas, restock }

/** These settings are passed as environment variables, because the deployed commit may be too old to accept them as options. */
const asVariables = { orders, rateLimit, currency, cors, stock, timeZone }
const ofShop = { ...asOptions, ...asVariables }

/** The settings of a deployment, with their help texts. Each is an option of `bazaar deploy` and a key in the CDK's context. */
export const contextKeyDescriptions = {
  stack: 'name of the stack (Bazaar)',
  region: 'region (that of the credentials)',
  instanceType: 'instance type, x86 (t2.micro)',
  ami: 'image (the newest Ubuntu 24.04 at the first deploy)',
  domain: 'domain for HTTPS, such as shop.example (only HTTP)',
  repository: 'address to clone from (origin of this checkout)',
  repositoryKey: 'SSM parameter with the key of a private repository',
  commit: 'commit to run (HEAD of this checkout)',
  registry: 'npm registry (the one npm uses here)',
  database: 'SSM parameter with the address of a PostgreSQL database for the orders (the volume keeps them)',
  adminToken: "SSM parameter with the owner's token, which then outlives the volume (the machine makes a token)",
  ...(Object.fromEntries(Object.entries(ofShop).map(([key, { help }]) => [key, help])) as Record<
    keyof typeof ofShop,
    string
  >),
  instanceProfile: 'name or ARN of a profile for Session Manager (none)',
  keyPair: 'key pair for ssh, together with --ssh-from (none)',
  sshFrom: 'addresses that may use ssh, as a CIDR block (none)',
  dataVolume: 'existing volume to use; needs --zone (a new one)',
  zone: 'availability zone of that volume',
} as const

export type ContextKey = keyof typeof contextKeyDescriptions

/** The shortest CIDR prefix allowed in `sshFrom`. A shorter one would open ssh to too many addresses. */
const sshPrefixMin = 8

const publicUrl = /^((https?|file):\/\/[^\s'@]+)?$/
const urlOrSsh = /^((https?:\/\/|ssh:\/\/([\w.-]+@)?|[\w.-]+@[\w.-]+:)[^\s'@]+)?$/

/** Reads and checks all settings. Throws an error that names the wrong setting, the rule and the value. */
export function parseStackSettings(context: (key: string) => unknown, surroundings: Surroundings) {
  const read = (key: ContextKey): string | null => String(context(key) ?? '') || null

  const refuse = (name: string, why: string): never => {
    throw new Error(`${name} ${why}`)
  }

  const matching = (key: ContextKey, fallback: string, pattern: RegExp, rule: string): string => {
    const value = read(key) ?? fallback
    return pattern.test(value) ? value : refuse(key, `must be ${rule}, got ${JSON.stringify(value)}`)
  }

  const optional = (key: ContextKey, pattern: RegExp, rule: string): string | null =>
    read(key) && matching(key, '', pattern, rule)

  const parameter = (key: ContextKey): string | null => {
    if (/^[\w./-]*$/.test(read(key) ?? '')) return read(key)
    // The error leaves out the value, which may be the secret itself.
    throw new Error(
      `${key} must be the name of a parameter in SSM Parameter Store, such as /bazaar/${key}, not its value`,
    )
  }

  const region = read('region') ?? surroundings.region
  const { port, cache, replicas } = parseSettings(ofShop, name => read(name as ContextKey) ?? undefined, refuse)
  if (port === 0) throw new Error('port must not be 0: the machine opens the port that is named')

  const domain = optional(
    'domain',
    /^([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z][a-z0-9-]*[a-z0-9]$/,
    'a name such as shop.example',
  )

  if (domain !== null && port !== httpPort) {
    refuse('port', `must be ${httpPort} with a domain, where certificates are asked for, got ${port}`)
  }

  // Accepts an instance profile's ARN too, as the AWS console shows it, and keeps only the name at its end.
  const instanceProfile =
    optional('instanceProfile', /^[\w+=,.@:/-]+$/, 'the name or ARN of a profile')
      ?.split('/')
      .at(-1) ?? null
  const repositoryKey = optional('repositoryKey', /^[\w.:/-]+$/, 'the name of a parameter')

  if (repositoryKey !== null && instanceProfile === null) {
    refuse('repositoryKey', 'needs instanceProfile too: without a profile the machine may not read the key')
  }

  const both = (thing: string, one: ContextKey, other: ContextKey): void => {
    const given = [one, other].filter(key => read(key) !== null)
    if (given.length === 1) throw new Error(`${thing} needs both ${one} and ${other}, got only ${given}`)
  }

  both('ssh', 'keyPair', 'sshFrom')
  both('a volume to take over', 'dataVolume', 'zone')
  const keyPair = read('keyPair')
  const from = optional('sshFrom', /^(\d{1,3}\.){3}\d{1,3}\/\d{1,2}$/, 'a block such as 192.0.2.7/32')
  const prefix = Number(from?.split('/')[1])
  if (prefix < sshPrefixMin || prefix > 32) throw new Error(`sshFrom must be /${sshPrefixMin} to /32, got ${from}`)

  const id = optional('dataVolume', /^vol-[0-9a-f]{8,17}$/, 'a volume id')
  const zone = optional('zone', /^[a-z]{2}(-[a-z]+)+-\d[a-z]$/, 'a zone such as us-east-1a')
  const chosen = (Object.keys(asVariables) as ContextKey[]).filter(key => read(key) !== null)
  return {
    stackName: matching('stack', 'Bazaar', /^[A-Za-z][A-Za-z0-9-]{0,127}$/, 'letters, digits and hyphens'),
    /** The account and region. Null without credentials. The template can then be read, but not deployed. */
    environment:
      surroundings.account === undefined || region === undefined ? null : { account: surroundings.account, region },
    instanceType: matching('instanceType', 't2.micro', /^[a-z0-9-]+\.[a-z0-9-]+$/, 'a type such as t2.micro'),
    /** The image of the machine. Null means the newest Ubuntu 24.04 at the first deployment. */
    ami: optional('ami', /^ami-[0-9a-f]{8,17}$/, 'an image id such as ami-0123456789abcdef0'),
    port,
    /** The domain for HTTPS. The machine gets a certificate for it. Null means HTTP only. */
    domain,
    /** The address from which the machine clones the code; empty if it is unknown. */
    repository:
      repositoryKey === null
        ? matching('repository', surroundings.repository ?? '', publicUrl, 'a public URL without repositoryKey')
        : matching(
            'repository',
            surroundings.privateRepository ?? '',
            urlOrSsh,
            'a URL or an ssh address, without a password',
          ),
    /** The name of the parameter in AWS Systems Manager with the repository's key or token. Null for a public repository. */
    repositoryKey,
    /** The names of the SSM parameters that hold the database URL and the owner's token. Each is null if not set. */
    database: parameter('database'),
    adminToken: parameter('adminToken'),
    /** Counts the stack's machines: 1 for the first, plus 1 each time a lost machine is replaced. Set by `continuationOf`. */
    generation: 1,
    commit: matching('commit', surroundings.commit ?? '', /^[0-9a-f]{40}$/, 'a full commit id of 40 hex digits'),
    registry: matching('registry', surroundings.registry, /^https?:\/\/[^\s'@]+[^/\s'@]$/, 'a URL'),
    cache,
    replicas,
    restock: read('restock'),
    /** The environment variables for the shop, such as BAZAAR_CURRENCY. Includes only the settings that the user has given. */
    variables: Object.fromEntries(chosen.map(key => [toEnvVarName(key), String(read(key))])),
    instanceProfile,
    /** The key pair that may log in with ssh, and the addresses from which it may. Null if nobody may log in. */
    ssh: keyPair === null || from === null ? null : { keyPair, from },
    /** The volume of an earlier machine, and its availability zone. Null for a new volume. */
    dataVolume: id === null || zone === null ? null : { id, zone },
  }
}

export const missingRepositoryMessage =
  'this checkout has no public origin for the machine to clone: say --repository https://… (cdk: -c repository=…)'

/** The AWS account that publishes Ubuntu's images. */
export const canonicalAccountId = '099720109477'

/** The name pattern of the Ubuntu 24.04 images. The `*` stands for the build date. */
export const ubuntuImagePattern = 'ubuntu/images/hvm-ssd-gp3/ubuntu-noble-24.04-amd64-server-*'

/** The device name of the volume with the orders. Linux shows it under another name. */
export const dataDeviceName = '/dev/sdf'
