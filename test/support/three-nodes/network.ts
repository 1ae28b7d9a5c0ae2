import { execFile, execFileSync, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Requester } from '@bazaar/client'
import { isSoak } from '../soak.ts'
import { getStripeUrl } from '../stripe-url.ts'
import { waitFor } from '../wait.ts'

// Sets up three nodes, each in its own network namespace, with this process as their router. Importing this file
// changes the network configuration, so import it only under `unshare --net --mount`.

export const workDirectory = process.argv[2] as string
const command = join(import.meta.dirname, '../../../bin/bazaar')
const keyFile = join(workDirectory, 'key')
const linkPort = 7000
const nodeNames = ['a', 'b', 'c']
const getNodeIp = (number: number): string => `10.8.${number}.2`

/** The IP address at which every node can reach this process. */
export const routerIp = '10.8.1.1'

/**
 * In a soak, the timeout is well below the 10 s that a frontend waits for a leader, so a 503 proves that the request
 * was rejected right away. Otherwise it only ends a hang.
 */
const timeoutMs = isSoak ? 5000 : 60_000

const run = (program: string, ...args: string[]): string => execFileSync(program, args, { encoding: 'utf8' })

/** Runs a program without blocking the load generator, whose pauses are being measured. */
const runAsync = promisify(execFile)

// A real node has its own disk. Here, other tests that install Debian could stall every node's writes at once.
if (!isSoak) run('mount', '-t', 'tmpfs', 'none', workDirectory)

writeFileSync(keyFile, `${randomBytes(32).toString('hex')}\n`)
run('ip', 'link', 'set', 'lo', 'up')
mkdirSync('/run/netns', { recursive: true })
run('mount', '-t', 'tmpfs', 'none', '/run/netns')
writeFileSync('/proc/sys/net/ipv4/ip_forward', '1')
run('nft', 'add table ip net; add chain ip net faults { type filter hook forward priority 0; }')
run('nft', 'add chain ip net redirects { type nat hook prerouting priority -100; }')

export class ClusterNode {
  readonly name: string
  readonly number: number
  readonly dataDirectory: string
  readonly url: string
  /** The one-way delay of traffic to and from this node. It takes effect after `enableDelayProxies`. */
  delayMs = 0

  constructor(name: string, number: number) {
    this.name = name
    this.number = number
    this.dataDirectory = join(workDirectory, name)
    this.url = `http://${getNodeIp(number)}:8080`

    run('ip', 'netns', 'add', name)
    run('ip', 'link', 'add', 'name', this.device, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name)
    run('ip', 'addr', 'add', `10.8.${number}.1/24`, 'dev', this.device)
    run('ip', 'link', 'set', this.device, 'up')
    run('ip', '-n', name, 'addr', 'add', `${getNodeIp(number)}/24`, 'dev', 'eth0')
    for (const device of ['eth0', 'lo']) run('ip', '-n', name, 'link', 'set', device, 'up')
    run('ip', '-n', name, 'route', 'add', '10.8.0.0/16', 'via', `10.8.${number}.1`)
  }

  get device(): string {
    return `to-${this.name}`
  }

  /** What `up` has printed since the last start. */
  get output(): string {
    return readFileSync(`${this.dataDirectory}.log`, 'utf8')
  }

  get logPath(): string {
    return join(this.dataDirectory, `order-${this.number}/log.jsonl`)
  }

  /** Starts `up`, configured through environment variables as under systemd. Flags in `args` take precedence. */
  start(...args: string[]): void {
    const log = openSync(`${this.dataDirectory}.log`, 'w')
    const machines = nodeNames.map((name, index) => `${name}=${getNodeIp(index + 1)}:${linkPort}`).join()
    const env = { ...this.#env, BAZAAR_MACHINES: machines, BAZAAR_MACHINE: this.name, BAZAAR_CLUSTER_KEY: keyFile }
    const upCommand = [command, 'up', '--host', '0.0.0.0', '--stock', '1000000', ...args]

    // A real node has its own CPUs. Here, a higher priority keeps other tests from making the node look dead.
    spawn('nice', ['-n', '-10', 'ip', 'netns', 'exec', this.name, ...upCommand], {
      env,
      detached: true,
      stdio: ['ignore', log, log],
    }).unref()
    closeSync(log)
  }

  /** Runs a `bazaar` command on this node and returns its exit status and its combined output. */
  run(...args: string[]): Promise<{ status: number; text: string }> {
    return new Promise(resolve => {
      execFile('ip', ['netns', 'exec', this.name, command, ...args], { env: this.#env }, (error, stdout, stderr) => {
        resolve({ status: Number(error?.code ?? 0), text: stdout + stderr })
      })
    })
  }

  async signal(...signals: ('STOP' | 'CONT' | 'KILL')[]): Promise<void> {
    const pids = `$(ip netns pids ${this.name})`
    const script = signals.map(signal => `kill -${signal} ${pids}`).join('; ')
    await runAsync('sh', ['-c', `${script}; true`])
  }

  /** Suspends every process before killing it, so that none of them can restart another. */
  kill(): Promise<void> {
    return this.signal('STOP', 'KILL')
  }

  /** Sends a request on a new connection. The status is 0 if there is no response. */
  async request(method: 'GET' | 'POST' | 'PUT', path: string, body?: object, headers: Record<string, string> = {}) {
    const requester = new Requester(this.url, 1)
    const payload = body && JSON.stringify(body)
    const response = await requester.send(method, path, payload, { headers, timeoutMs }).catch(() => null)
    await requester.close()

    return { status: response?.status ?? 0, text: JSON.stringify(response?.body) }
  }

  async isReady(): Promise<boolean> {
    return (await this.request('GET', '/ready')).status === 200
  }

  waitForOutput(pattern: RegExp): Promise<boolean> {
    return waitFor(`node ${this.name} prints ${pattern}`, () => pattern.test(this.output))
  }

  get #env(): NodeJS.ProcessEnv {
    return {
      ...process.env,
      NODE_OPTIONS: '',
      ADMIN_TOKEN: '',
      BAZAAR_DATA: this.dataDirectory,
      BAZAAR_STRIPE_URL: getStripeUrl(),
    }
  }
}

export const clusterNodes = nodeNames.map((name, index) => new ClusterNode(name, index + 1)) as [
  ClusterNode,
  ClusterNode,
  ClusterNode,
]

/** Drops packets from one node to another, where null means any other node. Clients can still reach every node. */
export async function dropPackets(from: ClusterNode | null, to: ClusterNode | null): Promise<void> {
  const source = from ? `iifname ${from.device}` : ''
  const destination = to ? `oifname ${to.device}` : ''
  await runAsync('nft', [`add rule ip net faults ${source} ${destination} drop`])
}

export async function healNetwork(): Promise<void> {
  await runAsync('nft', ['flush chain ip net faults'])
}

/**
 * Routes the links between nodes through proxies that can delay data, because not every kernel can delay packets.
 * Existing links are reset, so the nodes reconnect through the proxies.
 */
export function enableDelayProxies(): void {
  for (const target of clusterNodes) {
    const targetIp = getNodeIp(target.number)
    const proxyPort = linkPort + target.number
    const proxy = createServer({ noDelay: true }, downstream => {
      const source = clusterNodes.find(({ number }) => getNodeIp(number) === downstream.remoteAddress)
      const upstream = connect({ host: targetIp, port: linkPort, noDelay: true })
      const getDelayMs = () => target.delayMs + (source?.delayMs ?? 0)
      forwardWithDelay(downstream, upstream, getDelayMs)
      forwardWithDelay(upstream, downstream, getDelayMs)
    })

    proxy.listen(proxyPort, '0.0.0.0').unref()
    run('nft', `add rule ip net redirects ip daddr ${targetIp} tcp dport ${linkPort} redirect to :${proxyPort}`)
  }

  run('nft', 'add rule ip net faults meta l4proto tcp reject with tcp reset')
}

function forwardWithDelay(from: Socket, to: Socket, getDelayMs: () => number): void {
  // Chaining the deliveries keeps them in order when the delay changes.
  let queue: Promise<unknown> = Promise.resolve()

  const enqueue = (deliver: () => void): void => {
    const delay = getDelayMs() === 0 ? null : new Promise(resolve => setTimeout(resolve, getDelayMs()))
    queue = queue.then(() => delay).then(deliver)
  }

  from.on('data', chunk => enqueue(() => to.write(chunk)))
  from.on('close', () => enqueue(() => to.destroy()))
  from.on('error', () => {}).unref()
}
