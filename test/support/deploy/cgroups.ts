import { existsSync, mkdirSync, readdirSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'

export const cgroupRoot = '/sys/fs/cgroup'
export const isCgroupV2 = existsSync(join(cgroupRoot, 'cgroup.controllers'))

/**
 * Creates a cgroup in each hierarchy in which systemd tracks its services, and returns their directories. They have the
 * same name, because systemd-nspawn copies the path from one hierarchy to the other.
 */
export function createSystemdCgroups(name: string): string[] {
  const hierarchies = isCgroupV2 ? [cgroupRoot] : ['systemd', 'unified'].map(path => join(cgroupRoot, path))
  const directories = hierarchies.filter(existsSync).map(hierarchy => join(hierarchy, name))
  for (const directory of directories) mkdirSync(directory)

  return directories
}

/** A cgroup's files can't be deleted, and don't have to be. Its child cgroups do. */
export function removeCgroup(directory: string): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    if (entry.isDirectory()) removeCgroup(join(directory, entry.name))
  }

  rmdirSync(directory)
}
