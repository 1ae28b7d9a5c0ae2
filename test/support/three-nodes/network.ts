import { execFile, execFileSync, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Requester } from '@bazaar/client'
import { waitFor } from '../wait.ts'

/** Three machines, each a network namespace. This process is their router. Import this file only under `unshare --net --mount`. */
export const workDirectory = process.argv[2] as string
const command = join(import.meta.dirname, '../../../bin/bazaar')
const keyFile = join(workDirectory, 'key')
const linkPort = 7000
const names = ['a', 'b', 'c']
const addressOf = (number: number): string => `10.8.${number}.2`

/** Each machine reaches this process at this address. */
export const routerIp = '10.8.1.1'
const run = (program: string, ...words: string[]): string => execFileSync(program, words, { encoding: 'utf8' })

/** Runs a program without stopping the customers, whose pauses are measured. */
const runAside = promisify(execFile)

writeFileSync(keyFile, `${randomBytes(32).toString('hex')}\n`)
run('ip', 'link', 'set', 'lo', 'up')
mkdirSync('/run/netns', { recursive: true })
run('mount', '-t', 'tmpfs', 'none', '/run/netns')
writeFileSync('/proc/sys/net/ipv4/ip_forward', '1')
run('nft', 'add table ip net; add chain ip net faults { type filter hook forward priority 0; }')
run('nft', 'add chain ip net detours { type nat hook prerouting priority -100; }')

export class ClusterNode {
  readonly name: string
  readonly number: number
  readonly dataDirectory: string
  readonly url: string
  /** How long each packet to or from this machine takes, once `throughProxies` was called. */
  delayMs = 0

  constructor(name: string, number: number) {
    this.name = name
    this.number = number
    this.dataDirectory = join(workDirectory, name)
    this.url = `http://${addressOf(number)}:8080`
    run('ip', 'netns', 'add', name)
    run('ip', 'link', 'add', 'name', this.device, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name)
    run('ip', 'addr', 'add', `10.8.${number}.1/24`, 'dev', this.device)
    run('ip', 'link', 'set', this.device, 'up')
    run('ip', '-n', name, 'addr', 'add', `${addressOf(number)}/24`, 'dev', 'eth0')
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

  /** Starts `up` with variables, as systemd does. Options in `words` count more than the variables. */
  start(...words: string[]): void {
    const log = openSync(`${this.dataDirectory}.log`, 'w')
    const BAZAAR_MACHINES = names.map((name, at) => `${name}=${addressOf(at + 1)}:${linkPort}`).join()
    const env = { ...this.#env, BAZAAR_MACHINES, BAZAAR_MACHINE: this.name, BAZAAR_CLUSTER_KEY: keyFile }
    const up = [command, 'up', '--host', '0.0.0.0', '--stock', '1000000', ...words]

    // A real machine has its own processors. Here a higher priority keeps other tests from making the machine look lost.
    spawn('nice', ['-n', '-10', 'ip', 'netns', 'exec', this.name, ...up], {
      env,
      detached: true,
      stdio: ['ignore', log, log],
    }).unref()
    closeSync(log)
  }

  /** Runs a command on this machine, and returns its status and all that it has printed. */
  run(...words: string[]): Promise<{ status: number; text: string }> {
    return new Promise(resolve => {
      execFile('ip', ['netns', 'exec', this.name, command, ...words], { env: this.#env }, (error, stdout, stderr) => {
        resolve({ status: Number(error?.code ?? 0), text: stdout + stderr })
      })
    })
  }

  async signal(...signals: ('STOP' | 'CONT' | 'KILL')[]): Promise<void> {
    const pids = `$(ip netns pids ${this.name})`
    await runAside('sh', ['-c', `${signals.map(signal => `kill -${signal} ${pids}`).join('; ')}; true`])
  }

  /** Kills all processes at once, so that none is left to start another again. */
  kill(): Promise<void> {
    return this.signal('STOP', 'KILL')
  }

  /** Sends a request on a new connection. The status is 0 if there is no answer. */
  async request(method: 'GET' | 'POST' | 'PUT', path: string, body?: object, headers: Record<string, string> = {}) {
    const requester = new Requester(this.url, 1)
    const answer = await requester.send(method, path, body && JSON.stringify(body), { headers }).catch(() => null)
    await requester.close()
    return { status: answer?.status ?? 0, text: JSON.stringify(answer?.body) }
  }

  async isReady(): Promise<boolean> {
    return (await this.request('GET', '/ready')).status === 200
  }

  waitForOutput(pattern: RegExp): Promise<boolean> {
    return waitFor(`${this.name} says ${pattern}`, () => pattern.test(this.output))
  }

  get #env(): NodeJS.ProcessEnv {
    return { ...process.env, NODE_OPTIONS: '', ADMIN_TOKEN: '', BAZAAR_DATA: this.dataDirectory }
  }
}

export const clusterNodes = names.map((name, at) => new ClusterNode(name, at + 1)) as [
  ClusterNode,
  ClusterNode,
  ClusterNode,
]

/** Drops the packets from one machine to another; null stands for all other machines. Customers still reach every machine. */
export async function dropPackets(from: ClusterNode | null, to: ClusterNode | null): Promise<void> {
  await runAside('nft', [
    `add rule ip net faults ${from ? `iifname ${from.device}` : ''} ${to ? `oifname ${to.device}` : ''} drop`,
  ])
}

export async function healNetwork(): Promise<void> {
  await runAside('nft', ['flush chain ip net faults'])
}

/** From now on, links go through proxies that delay their bytes, because not every kernel can delay packets. Breaks all links. */
export function enableDelayProxies(): void {
  for (const called of clusterNodes) {
    const port = linkPort + called.number
    const proxy = createServer({ noDelay: true }, near => {
      const caller = clusterNodes.find(({ number }) => addressOf(number) === near.remoteAddress)
      const far = connect({ host: addressOf(called.number), port: linkPort, noDelay: true })
      const delayMs = () => called.delayMs + (caller?.delayMs ?? 0)
      pass(near, far, delayMs)
      pass(far, near, delayMs)
    })

    proxy.listen(port, '0.0.0.0').unref()
    run(
      'nft',
      `add rule ip net detours ip daddr ${addressOf(called.number)} tcp dport ${linkPort} redirect to :${port}`,
    )
  }

  run('nft', 'add rule ip net faults meta l4proto tcp reject with tcp reset')
}

function pass(from: Socket, to: Socket, delayMs: () => number): void {
  let last: Promise<unknown> = Promise.resolve()

  const later = (carry: () => void): void => {
    const due = delayMs() === 0 ? null : new Promise(resolve => setTimeout(resolve, delayMs()))
    last = last.then(() => due).then(carry)
  }

  from.on('data', chunk => later(() => to.write(chunk)))
  from.on('close', () => later(() => to.destroy()))
  from.on('error', () => {}).unref()
}
