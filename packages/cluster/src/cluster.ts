import { pollUntil } from '@bazaar/contract'
import { socketPath, writeFileAtomic } from '@bazaar/data-directory'
import { createLocalControl, type LocalControl } from './control.ts'
import { startControlServer } from './control-server.ts'
import {
  assertStorageMatches,
  getOrCreateAdminToken,
  nodeControlSocketName,
  prepareDataDirectory,
  resolveOrderAccess,
  seedProductsPath,
} from './data-directory.ts'
import { ClusterError } from './errors.ts'
import { assertDataDirectoryMatchesNode, createHandshake } from './handshake.ts'
import { watchLeader } from './leader-watcher.ts'
import { NodeLinks } from './machine-link.ts'
import type { ManagedProcess, SupervisorNotice } from './managed-process.ts'
import { createMultiNodeProcessGroup } from './multi-node-control.ts'
import { resolveClusterNodes } from './nodes.ts'
import { buildFrontendUrl, openPublicPort, type PublicPort } from './public-port.ts'
import { formatShopCommand } from './shell.ts'
import { baseReadyTimeoutMs, calculateReadyTimeoutMs, createStartupTimeout } from './startup-timeout.ts'
import { fetchReadiness, probeHealth, type Readiness, type SupervisorStatus } from './status.ts'
import { Supervisor } from './supervisor.ts'
import { buildTopology, type ClusterSettings, defaultSettings, getServiceName, type ProcessSpec } from './topology.ts'

/** If a process dies this many times before the shop has opened, the start has failed. */
const deathsBeforeReadyMax = 3
export const probeTimeoutMs = 1000

/** With `--machines`: how long `up` waits for the other machines before it prints that it is still waiting for them. */
const machinesWaitMs = 3000

/** Settings that you leave out have their default values. The default of `port` is 0, which stands for any free port. */
export interface ClusterOptions extends Partial<ClusterSettings> {
  data: string
  onNotice?: (notice: SupervisorNotice) => void
  onOutput?: (chunk: Buffer) => void
  /** Abort this signal to give up the start. `startCluster` then stops all processes and rejects with the signal's reason. */
  signal?: AbortSignal
}

export interface Cluster extends LocalControl {
  /** The address of the front-end, such as `http://127.0.0.1:8080`. The port never changes while the cluster runs. */
  readonly url: string
  readonly data: string
  readonly adminToken: string
  /** Who may order. `open`: everybody. `token`: only customers with a token. */
  readonly orders: 'open' | 'token'
  /** Why the shop could not take orders at startup, for example because other machines are down. Null if it could. */
  readonly standbyReason: string | null
  readiness(): Promise<Readiness>
  getPid(name: string): number | null
  /** Stops the shop, and resolves when every process has ended. Can be called several times. */
  stop(): Promise<void>
  /** Kills every process immediately, even while `stop` waits for the processes to end. */
  forceStop(): void
}

/**
 * Starts all processes of a shop. Resolves when the shop takes orders, or when it is up but must wait for another machine
 * (`standby` in the result). If the start fails, stops every process and throws a ClusterError.
 */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  const data = await prepareDataDirectory(options.data)
  const closers: (() => unknown)[] = []

  const closeAll = async (): Promise<void> => {
    for (const close of closers.toReversed()) await close()
  }

  let closed: Promise<void> | null = null
  const stop = (): Promise<void> => (closed ??= closeAll())
  try {
    return { ...(await launch(data, options, closers)), stop }
  } catch (error) {
    await stop()
    throw error
  }
}

/** Starts the shop. Adds a cleanup function to `closers` for each resource that it opens; the caller runs them in reverse. */
async function launch(
  data: string,
  options: ClusterOptions,
  closers: (() => unknown)[],
): Promise<Omit<Cluster, 'stop'>> {
  const { onNotice = () => {}, onOutput } = options
  const wanted = { ...defaultSettings, port: 0, ...options }
  const controlServer = await startControlServer(data)
  closers.push(controlServer.close)

  const machines = resolveClusterNodes(wanted)
  assertDataDirectoryMatchesNode(data, machines)
  assertStorageMatches(data, wanted.database !== '')
  if (wanted.products !== null) await writeFileAtomic(seedProductsPath(data), JSON.stringify(wanted.products))
  const publicPort = await openPublicPort(wanted.host, wanted.port)
  closers.push(publicPort.close)

  const url = buildFrontendUrl(wanted.host, publicPort.port, wanted.tlsCert !== '')
  const adminToken =
    wanted.adminToken || (await getOrCreateAdminToken(data, machines?.deriveSecret('owner').toString('base64url')))
  const settings = { ...wanted, orders: await resolveOrderAccess(data, wanted.orders), port: publicPort.port }
  const isHealthy = (name: string) => probeHealth(socketPath(data, name), '/health', probeTimeoutMs)
  const specs = buildTopology(settings, data, machines?.local.number).map(spec => onPublicPort(spec, publicPort))
  const supervisor = new Supervisor(specs, { data, onNotice, onOutput, isHealthy })
  let control = createLocalControl(url, data, supervisor)

  if (machines !== null) {
    const links = new NodeLinks({ data, machines, agreement: createHandshake(data, machines, settings), onNotice })
    const ownServer = await startControlServer(data, nodeControlSocketName(machines.local.number))
    closers.push(ownServer.close, () => links.close())
    await links.open()

    // Nothing waits from here to `supervisor.start()`, so another machine cannot start one of these processes first.
    ownServer.serve(control)
    control = createLocalControl(
      url,
      data,
      supervisor,
      createMultiNodeProcessGroup(data, machines, links.disconnectReasons),
    )
  }

  controlServer.serve(control)
  // Cleanup runs in reverse order. The port closes first, so that new clients are refused instead of left waiting.
  closers.push(() => supervisor.stop(), publicPort.close)
  supervisor.start()
  if (options.onNotice) void watchLeader(supervisor, control, onNotice)
  const readiness = () => fetchReadiness(url, probeTimeoutMs, adminToken)
  const standby = await untilOpen({ ...control, data, readiness }, supervisor, options)
  const pidOf = (name: string) => supervisor.find(name).pid
  const forceStop = () => supervisor.forceStop()

  return {
    ...control,
    url,
    data,
    adminToken,
    orders: settings.orders,
    standbyReason: standby,
    readiness,
    getPid: pidOf,
    forceStop,
  }
}

function onPublicPort(spec: ProcessSpec, { descriptors }: PublicPort): ProcessSpec {
  if (getServiceName(spec.name) !== 'frontend') return spec
  return { ...spec, descriptors, env: { ...spec.env, BAZAAR_INHERITED_SOCKETS: String(descriptors.length) } }
}

/** Waits until the shop takes orders (returns null) or is on standby (returns the reason). Throws `NOT_READY` on a timeout. */
async function untilOpen(
  { data, status, readiness }: Pick<Cluster, 'data' | 'status' | 'readiness'>,
  { processes }: Supervisor,
  options: ClusterOptions,
): Promise<string | null> {
  const names = processes.map(({ name }) => name)
  const startedAtMs = performance.now()
  let startingAtMs = startedAtMs
  const isOver = createStartupTimeout(calculateReadyTimeoutMs(data, names), baseReadyTimeoutMs)
  let told: Readiness = { state: 'not ready', message: null }

  const isDecided = async () => {
    options.signal?.throwIfAborted()
    // Exit status 2 means wrong settings, so a restart would not help.
    const dying = processes.find(
      ({ crashCount, exitReason }) => crashCount >= deathsBeforeReadyMax || exitReason.endsWith('status 2'),
    )
    if (dying !== undefined) throw new ClusterError('NOT_READY', `${dying.name} keeps dying: ${reasonOf(dying)}`)

    if (processes.at(-1)?.state === 'up') told = await readiness()
    if (processes.some(({ state }) => state !== 'up')) startingAtMs = performance.now()

    // If a shop on several machines is not ready in time, keep running: the other machines may start later and need this one.
    const waits = options.machine && told.state === 'not ready' && performance.now() - startingAtMs > machinesWaitMs
    if (waits) told = { state: 'standing by', message: told.message ?? 'the front-end does not answer' }
    return told.state !== 'not ready' || isOver(processes)
  }

  await pollUntil(isDecided, Number.POSITIVE_INFINITY)
  if (told.state !== 'not ready') return told.message

  const advice = adviceFor(await status())
  const states = processes.map(
    ({ name, state, lastError }) => `${name} ${state}${lastError === '' ? '' : ` (${lastError})`}`,
  )
  const reasons = [told.message, states.join(', '), advice].filter(text => text !== null)
  const seconds = Math.round((performance.now() - startedAtMs) / 1000)
  throw new ClusterError('NOT_READY', `not ready after ${seconds} s: ${reasons.join('; ')}`)
}

/** Recovery advice if most replicas are non-voting learners, so that no leader can be elected; otherwise null. */
function adviceFor({ data, processes }: SupervisorStatus): string | null {
  const replicas = processes.filter(({ name }) => getServiceName(name) === 'order')
  const learners = replicas.filter(({ role }) => role === 'learner')

  // A replica that has lost its data becomes a learner. But all replicas of a new shop start as learners, too.
  const isNew = replicas.every(({ lastIndex }) => (lastIndex ?? 0) === 0)
  if (isNew || learners.length <= replicas.length / 2) return null
  return `too few have a vote to elect a leader; to open the shop with what is left: ${formatShopCommand(data, 'recover')}`
}

function reasonOf({ exitReason, lastError }: ManagedProcess): string {
  return `it ${exitReason}${lastError === '' ? ' and said nothing' : `; the last it said: ${lastError}`}`
}
