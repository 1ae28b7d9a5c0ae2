import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cgroupRoot, isCgroupV2, removeCgroup } from './cgroups.ts'

/** A cgroup that limits the combined memory of its processes. */
export class MemoryLimit {
  readonly #directory: string

  private constructor(directory: string) {
    this.#directory = directory
  }

  /**
   * Returns null if this host doesn't allow creating a memory cgroup. With cgroup v2, a container allows it only if it
   * shares the host's cgroup namespace.
   */
  static create(name: string, bytes: number): MemoryLimit | null {
    const directory = join(cgroupRoot, isCgroupV2 ? name : `memory/${name}`)

    try {
      mkdirSync(directory)
      writeFileSync(join(directory, isCgroupV2 ? 'memory.max' : 'memory.limit_in_bytes'), String(bytes))
    } catch {
      if (existsSync(directory)) rmdirSync(directory)
      return null
    }

    return new MemoryLimit(directory)
  }

  /** Returns the directory of a cgroup under this limit. A process joins by writing its pid to `cgroup.procs` there. */
  prepareCgroup(): string {
    // systemd-nspawn hands a v2 cgroup's controllers to its children, and after that no process can join the cgroup.
    return isCgroupV2 ? mkdtempSync(join(this.#directory, 'boot-')) : this.#directory
  }

  /** Counts the processes that the kernel has killed for lack of memory. */
  countOomKills(): number {
    const file = ['memory.events', 'memory.oom_control']
      .map(name => join(this.#directory, name))
      .find(existsSync) as string
    return Number(/^oom_kill (\d+)$/m.exec(readFileSync(file, 'utf8'))?.[1])
  }

  remove(): void {
    removeCgroup(this.#directory)
  }
}
