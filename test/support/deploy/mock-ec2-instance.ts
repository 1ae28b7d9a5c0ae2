import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { findMissingPrograms, repoRoot, run } from '../exec.ts'
import type { BaseImage } from './base-image.ts'
import { DataDisk } from './data-disk.ts'
import { MemoryLimit } from './memory-limit.ts'
import { mockAwsUrl } from './mock-aws-config.ts'

/** A t2.micro has 1 GiB and no swap. This limit leaves some of it for the kernel and Ubuntu's own services. */
const memoryBytes = 850 * 1024 * 1024

/** These only end a hang. On a busy machine, a boot takes many times longer than on an idle one. */
const bootTimeoutMs = 900_000
const stopTimeoutMs = 300_000

/** The result that an instance reports to CloudFormation. */
export interface CloudFormationSignal {
  Status: 'SUCCESS' | 'FAILURE'
  Reason: string
}

/**
 * An EC2 instance simulated by a container with real systemd and cloud-init. It has a blank disk where EC2 attaches
 * the data volume, and a loopback-only network that it shares with the mock AWS services.
 */
export class MockEc2Instance {
  readonly #directory: string
  readonly #image: BaseImage
  readonly #repository: string
  readonly #parameters: Record<string, string>
  #mockAws: ChildProcess | null = null
  #container: ChildProcess | null = null
  #disk: DataDisk | null = null
  /** Null if this host can't limit memory. */
  memoryLimit: MemoryLimit | null = null
  readonly #signals: CloudFormationSignal[] = []

  /**
   * @param directory holds all of the instance's files, and must be on the same file system as the base image
   * @param repository the directory that the instance sees as /srv/bazaar
   * @param parameters the contents of Parameter Store, where `token` grants HTTP access to the repository
   */
  constructor(directory: string, image: BaseImage, repository: string, parameters: Record<string, string>) {
    this.#directory = directory
    this.#image = image
    this.#repository = repository
    this.#parameters = parameters
  }

  get disk(): DataDisk {
    return this.#disk as DataDisk
  }

  #path(name: string): string {
    return join(this.#directory, name)
  }

  /** Creates the instance's disks and starts the mock AWS services. */
  async create(): Promise<void> {
    await this.#createDisks()
    this.memoryLimit = MemoryLimit.create(basename(this.#directory), memoryBytes)
    await this.#startMockAws()
  }

  async #startMockAws(): Promise<void> {
    writeFileSync(this.#path('user-data'), '')
    writeFileSync(this.#path('parameters'), JSON.stringify(this.#parameters))

    const script = join(import.meta.dirname, 'mock-aws.ts')
    const args = [this.#path('user-data'), this.#image.archives, this.#path('parameters'), this.#repository]
    this.#mockAws = spawn('unshare', ['--net', '--', process.execPath, script, ...args], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })

    const lines = createInterface({ input: this.#mockAws.stdout as NodeJS.ReadableStream })
    await new Promise<void>(resolve => {
      lines.on('line', line => {
        if (line === 'listening') resolve()
        else this.#signals.push(JSON.parse(line) as CloudFormationSignal)
      })
    })
  }

  async #createDisks(): Promise<void> {
    for (const name of ['changes', 'work', 'rootfs']) {
      rmSync(this.#path(name), { recursive: true, force: true })
      mkdirSync(this.#path(name))
    }

    // pnpm hard-links files from its store. If the store were in a lower layer, overlayfs would copy each one first.
    await run('cp', ['--archive', '--link', `${this.#image.packages}/.`, this.#path('changes')])
    this.#disk = await DataDisk.create(this.#path('data.img'))
  }

  /** Kills all of the instance's processes at once and wipes both disks, so the next `boot` starts a new instance. */
  async killAndWipeDisks(): Promise<void> {
    const exit = once(this.#container as ChildProcess, 'exit')
    process.kill(this.#getInitPid(), 'SIGKILL')
    await exit
    this.#container = null

    await this.disk.detach()
    rmSync(this.#path('data.img'))
    await this.#createDisks()
  }

  /** Boots with this user data and waits for the signal. On a timeout, the error includes the console's last lines. */
  async boot(userData: string): Promise<CloudFormationSignal> {
    writeFileSync(this.#path('user-data'), userData)
    const consoleFd = openSync(this.#path('console'), 'w')
    this.#signals.length = 0

    const layers = `lowerdir=${this.#image.rootfs},upperdir=${this.#path('changes')}`
    const mountRoot = `mount -t overlay overlay -o ${layers},workdir=${this.#path('work')} ${this.#path('rootfs')}`
    const joinCgroup = this.memoryLimit === null ? 'true' : `echo $$ >${this.memoryLimit.directory}/cgroup.procs`
    const setUp = ['sh', '-c', `${mountRoot} && ${joinCgroup} && exec "$@"`, 'sh']
    const nspawn = [
      'systemd-nspawn',
      '--quiet',
      '--boot',
      '--register=no',
      '--keep-unit',
      `--machine=${basename(this.#directory)}`,
      `--directory=${this.#path('rootfs')}`,
      '--resolv-conf=off',
      '--link-journal=no',
      '--console=read-only',
      `--network-namespace-path=/proc/${this.#mockAws?.pid}/ns/net`,
      `--bind=${this.disk.device}:/dev/xvdf`,
      `--bind-ro=${this.#repository}:/srv/bazaar`,
    ]

    // If the test is killed, the container dies too, and its mount disappears along with its mount namespace.
    this.#container = spawn('setpriv', ['--pdeathsig', 'KILL', 'unshare', '--mount', '--', ...setUp, ...nspawn], {
      stdio: ['ignore', consoleFd, consoleFd],
    })

    return this.#waitForSignal()
  }

  async #waitForSignal(): Promise<CloudFormationSignal> {
    const deadline = performance.now() + bootTimeoutMs
    while (performance.now() < deadline) {
      const signal = this.#signals.shift()
      if (signal !== undefined) return signal
      await sleep(50)
    }

    throw new Error(`no signal within ${bootTimeoutMs} ms; the console ends with\n${this.console().slice(-4000)}`)
  }

  /** Returns the console output since the last boot. */
  console(): string {
    return readFileSync(this.#path('console'), 'utf8')
  }

  /** Runs a program on the instance, as root. */
  exec(...args: string[]): Promise<string> {
    return run('nsenter', ['--target', String(this.#getInitPid()), '--all', '--root', '--wd', '--', ...args])
  }

  /** Runs one of the host's programs in the instance's network. */
  execInNetwork(...args: string[]): Promise<string> {
    const [program, ...prefixArgs] = this.networkPrefix
    return run(program, [...prefixArgs, ...args])
  }

  /** The command prefix that runs one of the host's programs in the instance's network. */
  get networkPrefix(): [string, ...string[]] {
    return ['nsenter', '--target', String(this.#mockAws?.pid), '--net', '--']
  }

  /** Shuts down cleanly, as EC2 does when it stops an instance. */
  async stop(): Promise<void> {
    const container = this.#container
    this.#container = null
    if (container === null || container.exitCode !== null) return

    const exit = new Promise(resolve => container.once('exit', resolve))
    container.kill('SIGTERM')
    const timer = setTimeout(() => container.kill('SIGKILL'), stopTimeoutMs)
    await exit
    clearTimeout(timer)
  }

  /** Stops all processes, and releases the loop device and the cgroup. */
  async destroy(): Promise<void> {
    await this.stop()
    this.#mockAws?.stdin?.end()
    await this.#disk?.detach()
    this.memoryLimit?.remove()
  }

  /** Returns the host's pid for the container's init process, which is the only child of systemd-nspawn. */
  #getInitPid(): number {
    const { pid } = this.#container as ChildProcess
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ')
    return Number(children[0])
  }
}

export const signalUrl = `${mockAwsUrl}/signal/`

/** Creates a directory inside the checkout, because /tmp may be too small or may not support overlayfs. */
export function createInstanceDirectory(): string {
  const cache = join(repoRoot, 'node_modules/.cache')
  mkdirSync(cache, { recursive: true })
  return mkdtempSync(join(cache, 'machine-'))
}

export function getInstanceSkipReason(): string | null {
  if (process.getuid?.() !== 0) return 'needs root, for a container'

  const programs = [
    'mmdebstrap',
    'systemd-nspawn',
    'unshare',
    'nsenter',
    'losetup',
    'ip',
    'git',
    'npm',
    'npx',
    'curl',
    'ssh-keygen',
  ]

  const missing = findMissingPrograms(...programs)
  if (missing.length > 0) return `needs ${missing.join(', ')}`

  // Inside a CI container, even root may not have these.
  if (spawnSync('unshare', ['--mount', '--net', 'true']).status !== 0) return 'needs permission to create namespaces'
  if (spawnSync('losetup', ['--find']).status !== 0) return 'needs a loop device'
  return null
}
