import { execFileSync } from 'node:child_process'
import { readdirSync, rmdirSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { unitsInstallation } from '@bazaar/cluster'
import { localFilePath, localFiles, pathExists } from '@bazaar/data-directory'
import { CommandLineError } from '@bazaar/terminal'
import { findInstalledUnit } from '../systemd/service-unit.ts'

/** The data directory of a restore. It remembers what was there before, so that a failure leaves nothing behind. */
export class RestoreDirectory {
  readonly path: string
  readonly #hasUnits: boolean
  /** Null if the directory didn't exist. */
  readonly #existingFiles: readonly string[] | null
  /** The directory and its parents, as far as they didn't exist. */
  readonly #missingDirectories: string[] = []

  constructor(path: string, { hasUnits = false } = {}) {
    this.#hasUnits = hasUnits
    this.path = path
    this.#existingFiles = isDirectory(path) ? readdirSync(path) : null
    for (let parent = path; !pathExists(parent); parent = dirname(parent)) this.#missingDirectories.push(parent)
  }

  get hasShop(): boolean {
    return this.#findShopFile() !== undefined
  }

  assertNoShop(): void {
    const shopFile = this.#findShopFile()
    if (shopFile === undefined) return

    const advice = this.#hasUnits
      ? `to replace it, run ${unitsInstallation.stopCommand}, and move its order-* and catalog-* directories elsewhere`
      : 'choose another directory with --data'
    throw new CommandLineError(`${this.path} already contains a shop (${shopFile}); ${advice}`)
  }

  removeStagedFiles(): void {
    if (isDirectory(this.path)) rmSync(localFilePath(this.path, 'restoreStaging'), { recursive: true, force: true })
  }

  /** Removes what the restore has created, but nothing that belongs to a shop or to another program. */
  undo(): void {
    this.removeStagedFiles()
    if (this.hasShop) return

    for (const name of this.#listNewFiles()) {
      const isShopFile = Object.values(localFiles).some(({ path }) => path === name)
      if (isShopFile) rmSync(join(this.path, name), { recursive: true, force: true })
    }

    for (const path of this.#missingDirectories) {
      if (isDirectory(path) && readdirSync(path).length === 0) rmdirSync(path)
    }
  }

  /** When run as root, gives the restored files to the shop's Unix user. The existing files keep their owner. */
  chownRestoredFiles(): void {
    if (process.getuid?.() !== 0 || !isDirectory(this.path)) return

    // Prefer the systemd service's user. Otherwise, use the owner of the data directory, or of its parent if it's new.
    const serviceUser = findInstalledUnit(this.path)?.user
    const { uid, gid } = statSync(this.#existingFiles === null ? dirname(this.path) : this.path)
    const owner = serviceUser === undefined ? `${uid}:${gid}` : `${serviceUser}:`

    const newPaths = this.#listNewFiles().map(name => join(this.path, name))
    execFileSync('chown', [owner, this.path])
    if (newPaths.length > 0) execFileSync('chown', ['-Rh', owner, ...newPaths])
  }

  #findShopFile(): string | undefined {
    return this.#listFiles().find(name => /^(order|catalog)-\d+$/.test(name))
  }

  #listNewFiles(): string[] {
    return this.#listFiles().filter(name => !this.#existingFiles?.includes(name))
  }

  #listFiles(): string[] {
    return isDirectory(this.path) ? readdirSync(this.path) : []
  }
}

function isDirectory(path: string): boolean {
  return pathExists(path) && statSync(path).isDirectory()
}
