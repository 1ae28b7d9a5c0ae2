import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, openSync, readFileSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { run } from '../exec.ts'
import type { BaseImage } from './base-image.ts'
import { createSystemdCgroups, removeCgroup } from './cgroups.ts'

/** This only ends a hang. On a busy machine, a shutdown takes many times longer than on an idle one. */
const stopTimeoutMs = 300_000

interface BootOptions {
  /** The process whose network namespace the container joins. */
  networkPid: number | undefined
  /** More options for systemd-nspawn, such as `--bind`. */
  nspawnOptions: readonly string[]
  /** The directory of a cgroup to run in. */
  cgroup?: string | undefined
}

/** A container that boots real systemd, on a writable layer over a base image. */
export class Container {
  readonly #directory: string
  readonly #image: BaseImage
  #process: ChildProcess | null = null
  /** Two containers in the same cgroup would take each other's services for their own. */
  #cgroups: string[] = []

  /** @param directory holds all of the container's files, and must be on the same file system as the base image */
  constructor(directory: string, image: BaseImage) {
    this.#directory = directory
    this.#image = image
  }

  #path(name: string): string {
    return join(this.#directory, name)
  }

  /** Returns where the host has a file that the container wrote. Change it only while the container is stopped. */
  locate(path: string): string {
    return join(this.#path('changes'), path)
  }

  /** Creates the root disk with the image's pnpm store at `storePath`, and deletes the previous disk. */
  async createDisk(storePath: string): Promise<void> {
    for (const name of ['changes', 'work', 'rootfs']) {
      rmSync(this.#path(name), { recursive: true, force: true })
      mkdirSync(this.#path(name))
    }

    // pnpm hard-links files from its store. If the store were in a lower layer, overlayfs would copy each one first.
    mkdirSync(dirname(this.locate(storePath)), { recursive: true })
    await run('cp', ['--archive', '--link', this.#image.store, this.locate(storePath)])
  }

  /** Removes one of the image's files from a new disk. To overlayfs, a device with the numbers 0, 0 means "deleted". */
  async hideFile(path: string): Promise<void> {
    mkdirSync(dirname(this.locate(path)), { recursive: true })
    await run('mknod', [this.locate(path), 'c', '0', '0'])
  }

  get isRunning(): boolean {
    return this.#process?.exitCode === null
  }

  /** Starts to boot, without waiting. */
  boot({ networkPid, nspawnOptions, cgroup }: BootOptions): void {
    const consoleFd = openSync(this.#path('console'), 'w')

    const layers = `lowerdir=${this.#image.rootfs},upperdir=${this.#path('changes')}`
    const mountRoot = `mount -t overlay overlay -o ${layers},workdir=${this.#path('work')} ${this.#path('rootfs')}`
    this.#cgroups = createSystemdCgroups(`${basename(this.#directory)}-systemd`)
    const joinCgroups = this.#cgroups.concat(cgroup ?? []).map(directory => `echo $$ >${directory}/cgroup.procs`)
    const setUp = ['sh', '-c', [mountRoot, ...joinCgroups, 'exec "$@"'].join(' && '), 'sh']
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
      `--network-namespace-path=/proc/${networkPid}/ns/net`,
      ...nspawnOptions,
    ]

    // If the test is killed, the container dies too, and its mount disappears along with its mount namespace.
    this.#process = spawn('setpriv', ['--pdeathsig', 'KILL', 'unshare', '--mount', '--', ...setUp, ...nspawn], {
      stdio: ['ignore', consoleFd, consoleFd],
    })
  }

  /** Returns the console output since the last boot. */
  console(): string {
    return readFileSync(this.#path('console'), 'utf8')
  }

  /** Returns the command line that runs a program in the container, as root. */
  buildCommand(...args: string[]): [program: string, args: string[]] {
    return ['nsenter', ['--target', String(this.#getInitPid()), '--all', '--root', '--wd', '--', ...args]]
  }

  /** Kills all of the container's processes at once. */
  async kill(): Promise<void> {
    const exit = once(this.#process as ChildProcess, 'exit')
    process.kill(this.#getInitPid(), 'SIGKILL')
    await exit
    this.#release()
  }

  /** Shuts down cleanly. */
  async stop(): Promise<void> {
    const child = this.#process
    if (child?.kill('SIGTERM')) {
      const timer = setTimeout(() => child.kill('SIGKILL'), stopTimeoutMs)
      await once(child, 'exit')
      clearTimeout(timer)
    }

    this.#release()
  }

  #release(): void {
    this.#process = null
    for (const directory of this.#cgroups.splice(0)) removeCgroup(directory)
  }

  /** Returns the host's pid for the container's init process, which is the only child of systemd-nspawn. */
  #getInitPid(): number {
    const { pid } = this.#process as ChildProcess
    const [initPid] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ')
    if (!initPid) throw new Error("the container isn't running")

    return Number(initPid)
  }
}
