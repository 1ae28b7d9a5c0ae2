import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  type ClusterSettings,
  listReplicaDirectories,
  prepareDataDirectory,
  type SupervisorNotice,
  startCluster,
} from '@bazaar/cluster'
import { getCurrencyDecimals, shopSettings, toEnvVarName } from '@bazaar/contract'
import { isClassroomShop as isFolderOfClass, readKeyPair } from '@bazaar/data-directory'
import type { ProductFile, ReadProductsOptions } from '@bazaar/products'
import {
  columnOption,
  loadColumnMappings,
  parseColumnOptions,
  readProductFile,
  saveColumnMappings,
} from '../products/product-file.ts'
import { createEventFormatter, isLoopback, printBannerWhenReady, printStartupBanner } from '../startup/banner.ts'
import { startDetached } from '../startup/detach.ts'
import {
  type ArgumentValues,
  booleanOption,
  CommandLineError,
  createSettingOptions,
  defineCommand,
  exitCodes,
  parseSettingOptions,
} from '../terminal/command.ts'
import { dataOption, enterDataDirectory, resolveDataDirectory, validateReplicaCount } from '../terminal/options.ts'
import { terminationSignals } from '../terminal/signals.ts'

/** How many characters of output are buffered for a slow terminal. Beyond that, new messages are dropped. */
const unreadLengthMax = 65_536
const classData = './class-data'

const args = {
  data: {
    type: 'string',
    valueHint: 'FOLDER',
    description: `where the shop keeps its data (${dataOption.data.default}; with --class ${classData})`,
    variable: dataOption.data.variable,
  },
  ...createSettingOptions(shopSettings),
  column: columnOption,
  class: booleanOption('a practice shop for a lesson: a page for the projector, and one for the phones'),
  detach: { type: 'boolean', short: 'd', default: false, description: 'run in the background until bazaar down' },
} as const

export const upCommand = defineCommand({
  meta: {
    name: 'up',
    description:
      'Starts the shop and restarts processes that crash. Ctrl-C stops the shop.\n' +
      'Most options can also be variables: BAZAAR_PORT=8080 means --port 8080.',
  },
  args,
  async run({ args }) {
    checkEnvironmentVariables(Object.keys(process.env))
    const options = resolveUpOptions(args, process.env.ADMIN_TOKEN ?? '')

    // Keeps other users out of the files and sockets that the shop creates. Child processes inherit the umask.
    process.umask(0o077)
    if (options.isClassroom) checkClassFolder(options.data)
    if (args.detach) return startDetached(await prepareDataDirectory(options.data))

    const decimals = getCurrencyDecimals(options.currency) ?? undefined
    const told = parseColumnOptions(args.column)
    const file = await productsOf(options.products, {
      overrides: told,
      savedMappings: await loadColumnMappings(options.data),
      decimals,
    })
    await saveColumnMappings(enterDataDirectory(await prepareDataDirectory(options.data)), told)

    const isTryout = process.stdout.isTTY && isLoopback(options.host) && options.machine === ''
    await up({ ...options, isDemo: isTryout, products: file?.products ?? null }, file?.notes ?? [])
  },
})

/** Environment variables that belong to other commands or programs, so `bazaar up` does not warn about them. */
const othersVariables = /^BAZAAR_(?:URL|TOKEN|CALLED|SOAK|STRIPE_URL|SERVICE_\w+|PORT_\w+)$/

/** Warns of unknown `BAZAAR_*` variables. Throws for a likely typo, as an ignored access setting could leave the shop open. */
export function checkEnvironmentVariables(names: readonly string[]): void {
  const known = [...Object.keys(shopSettings), 'data'].map(toEnvVarName)
  const unknown = names.filter(
    name => name.startsWith('BAZAAR_') && !known.includes(name) && !othersVariables.test(name),
  )

  for (const name of unknown) {
    const meant = known.find(other => isNear(name, other, other.length > 'BAZAAR_HOST'.length ? 2 : 1))
    if (meant !== undefined) throw new CommandLineError(`${name} is the variable of no option: is it ${meant}?`)
  }

  if (unknown.length > 0) console.error(`bazaar: no option of up has the variable ${unknown.join(', ')}`)
}

/** Whether two texts differ by at most `mistakes` typos: a missing, extra or wrong letter, or two swapped letters. */
function isNear(one: string, other: string, mistakes: number): boolean {
  if (one === other) return true
  if (mistakes === 0) return false

  const at = [...one, ''].findIndex((letter, at) => letter !== other[at])
  const [left, right] = [one.slice(at), other.slice(at)]
  const isExchanged = left[0] === right[1] && left[1] === right[0]
  return (
    isNear(left.slice(1), right.slice(1), mistakes - 1) ||
    isNear(left.slice(1), right, mistakes - 1) ||
    isNear(left, right.slice(1), mistakes - 1) ||
    (isExchanged && isNear(left.slice(2), right.slice(2), mistakes - 1))
  )
}

export function resolveUpOptions({ class: isOfClass, ...given }: ArgumentValues<typeof args>, adminToken: string) {
  const data = resolveDataDirectory(given.data ?? (isOfClass ? classData : dataOption.data.default))
  const settings = parseSettingOptions(shopSettings, {
    ...given,
    host: given.host ?? (isOfClass ? '0.0.0.0' : undefined),
  })
  if (given.replicas === undefined && settings.machines.length > 2) settings.replicas = settings.machines.length
  validateReplicaCount(settings.replicas, data)
  validateTlsOptions(settings)

  return { ...settings, data, isClassroom: isOfClass, adminToken }
}

export function validateTlsOptions({ tlsCert: cert, tlsKey: key }: Pick<ClusterSettings, 'tlsCert' | 'tlsKey'>): void {
  if (cert === '' && key === '') return
  if (cert === '' || key === '') {
    throw new CommandLineError('--tls-cert and --tls-key must both be files: one is nothing without the other')
  }

  try {
    readKeyPair({ cert, key })
  } catch (error) {
    throw new CommandLineError(`--tls-cert and --tls-key cannot be used: ${(error as Error).message}`)
  }
}

/** Refuses to run the classroom demo on a real shop's folder, because every student may kill the shop's processes. */
function checkClassFolder(data: string): void {
  if (listReplicaDirectories(data).length === 0 || isFolderOfClass(data)) return
  throw new CommandLineError(`--data must be a folder for classes: ${data} has a shop of its own`)
}

async function productsOf(
  option: string,
  options: ReadProductsOptions,
): Promise<Pick<ProductFile, 'products' | 'notes'> | null> {
  if (option === 'none') return { products: [], notes: [] }
  return option === '' ? null : readProductFile(option, options)
}

async function up(options: ClusterSettings & { data: string }, remarks: readonly string[]): Promise<void> {
  neverWaitForTerminal()
  const interruption = new AbortController()
  const { signal } = interruption
  const interrupted = once(signal, 'abort')
  let stopAtOnce = (): void => process.exit(exitCodes.failed)

  for (const name of terminationSignals) {
    process.on(name, () => (signal.aborted ? stopAtOnce() : interruption.abort(new Error('interrupted'))))
  }

  const lines = createEventFormatter()
  // While the shop starts, problems are not printed here, because they are part of the final error message.
  let isOpen = false

  const onNotice = (notice: SupervisorNotice) => {
    const line = (isOpen || notice.type === 'machine') && !signal.aborted ? lines(notice, performance.now()) : null
    if (line !== null && hasRoom()) console.log(`${new Date().toISOString()} ${line}`)
  }

  const print = (chunk: Buffer) => void (hasRoom() && process.stdout.write(chunk))
  const onOutput = options.logs === 'stdout' ? print : undefined
  const { replicas, catalogs, machine, data } = options
  const processes =
    machine === '' ? `${replicas} × order, ${catalogs} × catalog and the front-end` : `machine ${machine}`
  console.log(`starting ${processes} on ${data}`)
  for (const remark of remarks) console.log(`  products: ${remark}`)

  try {
    const cluster = await startCluster({ ...options, onNotice, onOutput, signal })
    isOpen = true
    await printStartupBanner(cluster, options).catch(async error => {
      await cluster.stop()
      throw error
    })
    if (process.env.NOTIFY_SOCKET !== undefined) spawnSync('systemd-notify', ['--ready'], { stdio: 'ignore' })
    if (machine !== '' && cluster.standbyReason !== null) void printBannerWhenReady(cluster, options, signal)
    await interrupted
    console.log('stopping; once more to stop at once')
    stopAtOnce = () => cluster.forceStop()
    await cluster.stop()
  } catch (error) {
    if (!signal.aborted) throw error
  }

  console.log('stopped')
}

function hasRoom(): boolean {
  return process.stdout.writableLength < unreadLengthMax
}

/** Makes terminal output non-blocking. Otherwise Ctrl-S would freeze this process, and it could not restart crashed ones. */
function neverWaitForTerminal(): void {
  const { _handle: handle } = process.stdout as unknown as { _handle?: { setBlocking(blocking: boolean): void } }
  if (process.stdout.isTTY) handle?.setBlocking(false)
}
