import {
  type ArgumentValues,
  booleanOption,
  CommandLineError,
  parseChoiceOption,
  parseIntegerOption,
  parseListOption,
  parseNumberOption,
  rejectConflictingOptions,
  resolveOutputPath,
  stringOption,
} from '@bazaar/cli/terminal'

/** Whether the benchmarked shop's cache is on. `deployed` stands for an existing shop (--url), whose setting is unknown. */
export type CacheMode = 'on' | 'off' | 'deployed'

export type BenchOptions = ReturnType<typeof parseBenchOptions>

const probabilitiesMax = 20
const clientsMax = 1_000

/** The most iterations of a client in one run, even if the run's length is given in seconds. */
const iterationsMax = 1_000_000
const secondsMax = 3_600
const rateMax = 100_000
const preloadMax = 20_000_000
export const maxSeed = 2 ** 31 - 1

export const benchDefaults = {
  p: '0,0.2,0.4,0.6,0.8',
  clients: 5,
  iterations: 200,
  cache: 'on',
  seed: 1,
  preload: 0,
  seconds: 5,
}

/** The options of `bazaar bench`. Defaults are applied later, so that the check for conflicts sees only what the user typed. */
export const benchArguments = {
  url: stringOption('URL', 'measure the shop at this address, not a new test shop; real goods need --p 0'),
  p: stringOption('LIST', `probabilities that an order follows a look-up (${benchDefaults.p})`),
  clients: stringOption('N', `how many clients work at the same time (${benchDefaults.clients})`),
  iterations: stringOption(
    'N',
    `how many look-ups each client makes for each probability, or --replacement in all (${benchDefaults.iterations})`,
  ),
  seconds: stringOption(
    'N',
    `how long to measure each probability, instead of --iterations; with --limits, --checkout, --against and --evaluation, how long to measure each kind of load (${benchDefaults.seconds})`,
  ),
  rate: stringOption('N', 'start N look-ups a second, without waiting for earlier answers'),
  cache: stringOption('on|off|both', `the front-end's cache (${benchDefaults.cache})`),
  seed: stringOption('N', `the seed of the random choice of products and orders (${benchDefaults.seed})`),
  preload: stringOption('N', `how many orders are stored before the shop opens (${benchDefaults.preload})`),
  json: stringOption('FILE', 'write the result as JSON; - means standard output'),
  csv: stringOption('FILE', 'write a line for each run as CSV; - means standard output'),
  plot: stringOption('FILE', 'draw a diagram of latency against p, as .svg or .png'),
  limits: booleanOption(
    'compare the shop with a bare Fastify server and with the speed of the disk; with --preload, also measure the shop with many stored orders',
  ),
  evaluation: stringOption('FILE.md', 'measure everything and write the results to this document'),
  checkout: booleanOption('measure orders that are held and then paid, and compare them with plain orders'),
  against: stringOption(
    'postgres',
    'compare the shop with a usual order service on PostgreSQL, which must be installed',
  ),
  replacement: booleanOption('show which products the cache holds after each look-up'),
}

export type BenchArguments = Partial<ArgumentValues<typeof benchArguments>>

const ofExperiment = ['url', 'p', 'clients', 'iterations', 'rate', 'cache', 'csv', 'plot'] as const

/** Conflicting options: each entry is an option and the options that cannot be combined with it. */
const meaningless: [option: keyof BenchArguments, others: (keyof BenchArguments)[]][] = [
  ['iterations', ['seconds']],
  ['url', ['cache', 'preload']],
  ['limits', [...ofExperiment, 'replacement', 'evaluation']],
  ['replacement', ['p', 'clients', 'seconds', 'rate', 'cache', 'csv', 'plot', 'evaluation']],
  ['checkout', [...ofExperiment, 'preload', 'limits', 'replacement', 'evaluation']],
  ['against', [...ofExperiment, 'preload', 'limits', 'checkout', 'replacement', 'evaluation']],
  ['evaluation', [...ofExperiment, 'json']],
]

export function parseBenchOptions(given: BenchArguments) {
  for (const [option, others] of meaningless) rejectConflictingOptions(option, others, given)
  if (given.against !== undefined) parseChoiceOption('against', given.against, ['postgres'])
  const files = {
    jsonFile: resolveOutputPath('json', given.json),
    csvFile: resolveOutputPath('csv', given.csv),
    plotFile: resolveOutputPath('plot', endingIn(['.svg', '.png'], 'plot', given.plot)),
  }
  const written = Object.values(files).filter(file => file !== null)
  const twice = written.find((file, at) => written.indexOf(file) !== at)
  if (twice !== undefined) throw new CommandLineError(`each result needs a file of its own, got ${twice} twice`)

  const integer = (name: 'iterations' | 'clients' | 'seed' | 'preload', min: number, max: number): number =>
    parseIntegerOption(name, given[name] ?? String(benchDefaults[name]), min, max)
  const seconds = given.seconds === undefined ? null : parseNumberOption('seconds', given.seconds, 0.1, secondsMax)
  const iterations = seconds === null ? integer('iterations', 1, iterationsMax) : iterationsMax
  const cache = parseChoiceOption('cache', given.cache ?? benchDefaults.cache, ['on', 'off', 'both'])

  return {
    /** The address of the shop to measure; null starts a test shop. */
    url: given.url === undefined ? null : urlOption(given.url),
    probabilities: parseListOption('p', given.p ?? benchDefaults.p, probabilitiesMax, text =>
      parseNumberOption('p', text, 0, 1),
    ),
    clients: integer('clients', 1, clientsMax),
    runLength: { iterations, seconds: seconds ?? Number.POSITIVE_INFINITY },
    /** How long --limits, --checkout, --against and --evaluation measure each kind of load. */
    seconds: seconds ?? benchDefaults.seconds,
    ratePerSecond: given.rate === undefined ? null : parseNumberOption('rate', given.rate, 0.1, rateMax),
    cacheModes: (given.url !== undefined ? ['deployed'] : cache === 'both' ? ['on', 'off'] : [cache]) as CacheMode[],
    seed: integer('seed', 0, maxSeed),
    preload: integer('preload', 0, preloadMax),
    ...files,
    evaluationFile: resolveOutputPath('evaluation', endingIn(['.md'], 'evaluation', given.evaluation)),
  }
}

function urlOption(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : null
  if (url !== null && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`) return url.origin
  throw new CommandLineError(`--url must be an http or https address without a path, got ${JSON.stringify(text)}`)
}

function endingIn(endings: readonly string[], name: string, file: string | undefined): string | undefined {
  if (file === undefined || endings.some(ending => file.toLowerCase().endsWith(ending))) return file
  throw new CommandLineError(`--${name} must be a file ending in ${endings.join(' or ')}, got ${JSON.stringify(file)}`)
}
