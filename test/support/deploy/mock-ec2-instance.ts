import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { findMissingPrograms, repoRoot, run } from '../exec.ts'
import { createTempDirectory } from '../temp-directory.ts'
import { waitFor } from '../wait.ts'
import type { BaseImage } from './base-image.ts'
import { Container } from './container.ts'
import { DataDisk } from './data-disk.ts'
import { MemoryLimit } from './memory-limit.ts'
import { mockAwsUrl } from './mock-aws-config.ts'

/** A t2.micro has 1 GiB and no swap. This limit leaves some of it for the kernel and Ubuntu's own services. */
const memoryBytes = 850 * 1024 * 1024

/** The build sizes itself by /proc/meminfo, where a container would otherwise see the host's memory. */
const meminfo = 'MemTotal: 980000 kB\nMemFree: 600000 kB\nMemAvailable: 600000 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n'

/** This only ends a hang. On a busy machine, a boot takes many times longer than on an idle one. */
const bootTimeoutMs = 900_000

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
  readonly #container: Container
  #mockAws: ChildProcess | null = null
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
    this.#container = new Container(directory, image)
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
    writeFileSync(this.#path('meminfo'), meminfo)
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
    await this.#container.createDisk('/var/cache/bazaar/pnpm')
    // Ubuntu's image has no Node.js.
    await this.#container.hideFile('/usr/bin/node')
    await this.#container.hideFile('/usr/bin/npx')
    this.#disk = await DataDisk.create(this.#path('data.img'))
  }

  /** Kills all of the instance's processes at once and wipes both disks, so the next `boot` starts a new instance. */
  async killAndWipeDisks(): Promise<void> {
    await this.#container.kill()

    await this.disk.detach()
    rmSync(this.#path('data.img'))
    await this.#createDisks()
  }

  /** Shuts down, and wipes the data volume. The root disk forgets its deployments, but keeps the builds to save time. */
  async loseVolume(): Promise<void> {
    const units = '/etc/systemd/system'
    await this.exec('systemctl', 'disable', '--quiet', 'bazaar.target')
    await this.exec(
      'sh',
      '-c',
      `rm -f ${units}/bazaar*.target ${units}/bazaar*.timer ${units}/bazaar*.service /opt/bazaar/builds/*/.succeeded; sed -i /bazaar-data/d /etc/fstab`,
    )
    await this.stop()

    await this.disk.detach()
    rmSync(this.#path('data.img'))
    this.#disk = await DataDisk.create(this.#path('data.img'))
  }

  /** Boots with this user data and waits for the signal. If none comes, the error includes the console's last lines. */
  async boot(userData: string): Promise<CloudFormationSignal> {
    writeFileSync(this.#path('user-data'), userData)
    this.#signals.length = 0

    // A container has no udev, which makes a disk available by its label.
    const label = await this.disk.readLabel()
    const devicePaths = ['/dev/xvdf', ...(label === '' ? [] : [`/dev/disk/by-label/${label}`])]
    const diskOptions = devicePaths.map(path => `--bind=${this.disk.device}:${path}`)

    this.#container.boot({
      networkPid: this.#mockAws?.pid,
      nspawnOptions: [
        ...diskOptions,
        `--bind-ro=${this.#repository}:/srv/bazaar`,
        // For a mount below /proc, systemd-nspawn looks for the source inside the container.
        `--bind-ro=${this.#path('meminfo')}:/srv/meminfo`,
        '--bind-ro=/srv/meminfo:/proc/meminfo',
      ],
      cgroup: this.memoryLimit?.prepareCgroup(),
    })

    return this.#waitForSignal()
  }

  #waitForSignal(): Promise<CloudFormationSignal> {
    const takeSignal = () => {
      if (!this.#container.isRunning) throw new Error('the instance has stopped')
      return this.#signals.shift() ?? null
    }

    return waitFor('a signal', takeSignal, bootTimeoutMs).catch(cause => {
      throw new Error(`the instance sent no signal; its console ends with\n${this.console().slice(-4000)}`, { cause })
    })
  }

  /** Returns the console output since the last boot. */
  console(): string {
    return this.#container.console()
  }

  /** Runs a program on the instance, as root. */
  exec(...args: string[]): Promise<string> {
    return run(...this.#container.buildCommand(...args))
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
  stop(): Promise<void> {
    return this.#container.stop()
  }

  /** Stops all processes, and releases the loop device and the cgroup. */
  async destroy(): Promise<void> {
    await this.stop()
    this.#mockAws?.stdin?.end()
    await this.#disk?.detach()
    this.memoryLimit?.remove()
  }
}

export const signalUrl = `${mockAwsUrl}/signal/`

/** Creates a directory inside the checkout, because /tmp may be too small or may not support overlayfs. */
export function createInstanceDirectory(): string {
  const cache = join(repoRoot, 'node_modules/.cache')
  mkdirSync(cache, { recursive: true })
  return createTempDirectory({ parent: cache, prefix: 'machine-' })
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
