import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { type ClusterSettings, type Notice, prepareDataFolder, replicaFolders, startCluster } from '@bazaar/cluster'
import { isOfClass as isFolderOfClass, priceDecimals, readKeyPair, shopSettings, variableName } from '@bazaar/contract'
import type { ProductFile, ReadOptions } from '@bazaar/products'
import {
  columnOption,
  columnsOption,
  readProductFile,
  rememberColumns,
  rememberedColumns,
} from '../products/product-file.ts'
import {
  type ArgumentValues,
  CommandLineError,
  defineCommand,
  exitStatus,
  flag,
  settingOptions,
  settingValues,
} from '../terminal/command.ts'
import { interruptions } from '../terminal/interruption.ts'
import { checkReplicas, dataFolder, dataOption, enterDataFolder } from '../terminal/option-values.ts'
import { startDetached } from './detached.ts'
import { greet, greetOnceOpen, isLoopback, noticeLines } from './greeting.ts'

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
  ...settingOptions(shopSettings),
  column: columnOption,
  class: flag('a practice shop for a lesson: a page for the projector, and one for the phones'),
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
    checkVariables(Object.keys(process.env))
    const options = upOptions(args, process.env.ADMIN_TOKEN ?? '')

    // Keeps other users out of the files and sockets that the shop creates. Child processes inherit the umask.
    process.umask(0o077)
    if (options.isOfClass) checkClassFolder(options.data)
    if (args.detach) return startDetached(await prepareDataFolder(options.data))

    const decimals = priceDecimals(options.currency) ?? undefined
    const told = columnsOption(args.column)
    const file = await productsOf(options.products, {
      told,
      remembered: await rememberedColumns(options.data),
      decimals,
    })
    await rememberColumns(enterDataFolder(await prepareDataFolder(options.data)), told)

    const isTryout = process.stdout.isTTY && isLoopback(options.host) && options.machine === ''
    await up({ ...options, isTryout, products: file?.products ?? null }, file?.remarks ?? [])
  },
})

/** Environment variables that belong to other commands or programs, so `bazaar up` does not warn about them. */
const othersVariables = /^BAZAAR_(?:URL|TOKEN|CALLED|SOAK|STRIPE_URL|SERVICE_\w+|PORT_\w+)$/

/** Warns of unknown `BAZAAR_*` variables. Throws for a likely typo, as an ignored access setting could leave the shop open. */
export function checkVariables(names: readonly string[]): void {
  const known = [...Object.keys(shopSettings), 'data'].map(variableName)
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

export function upOptions({ class: isOfClass, ...given }: ArgumentValues<typeof args>, adminToken: string) {
  const data = dataFolder(given.data ?? (isOfClass ? classData : dataOption.data.default))
  const settings = settingValues(shopSettings, { ...given, host: given.host ?? (isOfClass ? '0.0.0.0' : undefined) })
  if (given.replicas === undefined && settings.machines.length > 2) settings.replicas = settings.machines.length
  checkReplicas(settings.replicas, data)
  checkKeyPair(settings)

  return { ...settings, data, isOfClass, adminToken }
}

export function checkKeyPair({ tlsCert: cert, tlsKey: key }: Pick<ClusterSettings, 'tlsCert' | 'tlsKey'>): void {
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
  if (replicaFolders(data).length === 0 || isFolderOfClass(data)) return
  throw new CommandLineError(`--data must be a folder for classes: ${data} has a shop of its own`)
}

async function productsOf(
  option: string,
  options: ReadOptions,
): Promise<Pick<ProductFile, 'products' | 'remarks'> | null> {
  if (option === 'none') return { products: [], remarks: [] }
  return option === '' ? null : readProductFile(option, options)
}

async function up(options: ClusterSettings & { data: string }, remarks: readonly string[]): Promise<void> {
  neverWaitForTerminal()
  const interruption = new AbortController()
  const { signal } = interruption
  const interrupted = once(signal, 'abort')
  let stopAtOnce = (): void => process.exit(exitStatus.failed)

  for (const name of interruptions) {
    process.on(name, () => (signal.aborted ? stopAtOnce() : interruption.abort(new Error('interrupted'))))
  }

  const lines = noticeLines()
  // While the shop starts, problems are not printed here, because they are part of the final error message.
  let isOpen = false

  const onNotice = (notice: Notice) => {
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
    await greet(cluster, options).catch(async error => {
      await cluster.stop()
      throw error
    })
    if (process.env.NOTIFY_SOCKET !== undefined) spawnSync('systemd-notify', ['--ready'], { stdio: 'ignore' })
    if (machine !== '' && cluster.standby !== null) void greetOnceOpen(cluster, options, signal)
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
