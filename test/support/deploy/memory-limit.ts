import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const cgroupRoot = '/sys/fs/cgroup'

/** A cgroup that limits the combined memory of its processes. */
export class MemoryLimit {
  /** The cgroup's directory. A process joins by writing its pid to `cgroup.procs` there. */
  readonly directory: string

  private constructor(directory: string) {
    this.directory = directory
  }

  /** Returns null if this host doesn't allow creating a memory cgroup. */
  static create(name: string, bytes: number): MemoryLimit | null {
    const isCgroupV2 = existsSync(join(cgroupRoot, 'cgroup.controllers'))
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

  /** Counts the processes that the kernel has killed for lack of memory. */
  countOomKills(): number {
    const file = ['memory.events', 'memory.oom_control']
      .map(name => join(this.directory, name))
      .find(existsSync) as string
    return Number(/^oom_kill (\d+)$/m.exec(readFileSync(file, 'utf8'))?.[1])
  }

  remove(): void {
    rmdirSync(this.directory)
  }
}
