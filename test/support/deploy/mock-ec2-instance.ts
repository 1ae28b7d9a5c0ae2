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

/** A t2.micro has 1 GiB; this leaves some to its kernel and to what else runs on Ubuntu. There is no swap. */
const memoryBytes = 850 * 1024 * 1024

/** A boot without a signal counts as stuck after this time. Beside other tests, a boot takes five times as long as alone. */
const bootTimeoutMs = 400_000
const stopTimeoutMs = 60_000

/** What the machine told CloudFormation. */
export interface CloudFormationSignal {
  Status: 'SUCCESS' | 'FAILURE'
  Reason: string
}

/**
 * A machine with real systemd and cloud-init in a container that has a network of its own with nothing but loopback,
 * a blank disk where EC2 attaches the data volume, and the cloud's services around it.
 */
export class MockEc2Instance {
  readonly #folder: string
  readonly #base: BaseImage
  readonly #repository: string
  readonly #parameters: Record<string, string>
  #cloud: ChildProcess | null = null
  #container: ChildProcess | null = null
  #disk: DataDisk | null = null
  /** Null where this system does not limit memory. */
  memoryLimit: MemoryLimit | null = null
  readonly #signals: CloudFormationSignal[] = []

  /**
   * @param folder a folder for everything that belongs to it, on the same disk as the base
   * @param repository the folder that the machine sees as /srv/bazaar
   * @param parameters what Parameter Store has; `token` lets it into the repository over HTTP
   */
  constructor(folder: string, base: BaseImage, repository: string, parameters: Record<string, string>) {
    this.#folder = folder
    this.#base = base
    this.#repository = repository
    this.#parameters = parameters
  }

  get disk(): DataDisk {
    return this.#disk as DataDisk
  }

  #path(name: string): string {
    return join(this.#folder, name)
  }

  /** Makes its disks and the cloud around it. */
  async create(): Promise<void> {
    await this.#makeDisks()
    this.memoryLimit = MemoryLimit.create(basename(this.#folder), memoryBytes)
    writeFileSync(this.#path('user-data'), '')
    writeFileSync(this.#path('parameters'), JSON.stringify(this.#parameters))

    const files = [this.#path('user-data'), this.#base.archives, this.#path('parameters'), this.#repository]
    const cloud = [join(import.meta.dirname, 'mock-aws.ts'), ...files]
    this.#cloud = spawn('unshare', ['--net', '--', process.execPath, ...cloud], { stdio: ['pipe', 'pipe', 'inherit'] })
    const lines = createInterface({ input: this.#cloud.stdout as NodeJS.ReadableStream })
    await new Promise<void>(resolve => {
      lines.on('line', line =>
        line === 'listening' ? resolve() : this.#signals.push(JSON.parse(line) as CloudFormationSignal),
      )
    })
  }

  async #makeDisks(): Promise<void> {
    for (const name of ['changes', 'work', 'rootfs']) {
      rmSync(this.#path(name), { recursive: true, force: true })
      mkdirSync(this.#path(name))
    }

    // Links from a layer below would each be copied first.
    await run('cp', ['--archive', '--link', `${this.#base.packages}/.`, this.#path('changes')])
    this.#disk = await DataDisk.create(this.#path('data.img'))
  }

  /** Kills all processes of the machine at once, and deletes both its disks. The next `boot` is that of a new machine. */
  async killAndWipeDisks(): Promise<void> {
    const exit = once(this.#container as ChildProcess, 'exit')
    process.kill(this.#init(), 'SIGKILL')
    await exit
    this.#container = null
    await this.disk.detach()
    rmSync(this.#path('data.img'))
    await this.#makeDisks()
  }

  /** Starts it with this user-data and waits for its word. Rejects with the end of the console when none comes. */
  async boot(userData: string): Promise<CloudFormationSignal> {
    writeFileSync(this.#path('user-data'), userData)
    const console = openSync(this.#path('console'), 'w')
    this.#signals.length = 0

    // The mount is in a namespace of its own, and is gone with it; should the test be killed, so is the machine.
    const layers = `lowerdir=${this.#base.rootfs},upperdir=${this.#path('changes')}`
    const mount = `mount -t overlay overlay -o ${layers},workdir=${this.#path('work')} ${this.#path('rootfs')}`
    const enter = this.memoryLimit === null ? 'true' : `echo $$ >${this.memoryLimit.directory}/cgroup.procs`
    this.#container = spawn(
      'setpriv',
      [
        ...['--pdeathsig', 'KILL', 'unshare', '--mount', '--', 'sh', '-c', `${mount} && ${enter} && exec "$@"`, 'sh'],
        ...[
          'systemd-nspawn',
          '--quiet',
          '--boot',
          '--register=no',
          '--keep-unit',
          `--machine=${basename(this.#folder)}`,
        ],
        ...[`--directory=${this.#path('rootfs')}`, '--resolv-conf=off', '--link-journal=no', '--console=read-only'],
        `--network-namespace-path=/proc/${this.#cloud?.pid}/ns/net`,
        `--bind=${this.disk.device}:/dev/xvdf`,
        `--bind-ro=${this.#repository}:/srv/bazaar`,
      ],
      { stdio: ['ignore', console, console] },
    )

    return this.#nextSignal()
  }

  async #nextSignal(): Promise<CloudFormationSignal> {
    const deadline = performance.now() + bootTimeoutMs
    while (performance.now() < deadline) {
      const signal = this.#signals.shift()
      if (signal !== undefined) return signal
      await sleep(50)
    }

    throw new Error(`no signal within ${bootTimeoutMs} ms; the console ends with\n${this.console().slice(-4000)}`)
  }

  /** All that it wrote on its console since its start. */
  console(): string {
    return readFileSync(this.#path('console'), 'utf8')
  }

  /** Runs a program on the machine, as root. */
  exec(...words: string[]): Promise<string> {
    return run('nsenter', ['--target', String(this.#init()), '--all', '--root', '--wd', '--', ...words])
  }

  /** Runs a program of this system in the machine's network. */
  execInNetwork(...words: string[]): Promise<string> {
    return run('nsenter', ['--target', String(this.#cloud?.pid), '--net', '--', ...words])
  }

  /** Shuts it down in an orderly way, as EC2 does when it stops an instance. */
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

  /** Leaves no process and no device. */
  async destroy(): Promise<void> {
    await this.stop()
    this.#cloud?.stdin?.end()
    await this.#disk?.detach()
    this.memoryLimit?.remove()
  }

  /** The first process of the container, as seen from outside: the only child of systemd-nspawn. */
  #init(): number {
    const { pid } = this.#container as ChildProcess
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ')
    return Number(children[0])
  }
}

export const signalUrl = `${mockAwsUrl}/signal/`

/** Makes a folder on the disk of the checkout: the folder for temporary files may be too small, or unfit for an overlay. */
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

  const absent = findMissingPrograms(...programs)
  if (absent.length > 0) return `needs ${absent.join(', ')}`

  // A container on a build server may have neither, whoever runs it.
  if (spawnSync('unshare', ['--mount', '--net', 'true']).status !== 0) return 'needs namespaces of its own'
  if (spawnSync('losetup', ['--find']).status !== 0) return 'needs a loop device'
  return null
}
