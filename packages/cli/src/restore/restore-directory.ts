import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, renameSync, rmdirSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import {
  areUnitsStopped,
  type DeployedUnits,
  formatMoveAsideCommand,
  listProcessDirectories,
  unitsInstallation,
} from '@bazaar/cluster'
import { findLostLogProblem, localFilePath, localFiles, pathExists } from '@bazaar/data-directory'
import { CommandLineError } from '@bazaar/terminal'
import { findInstalledUnit } from '../systemd/service-unit.ts'

/** The data directory of a restore. It remembers what was there before, so that a failure leaves nothing behind. */
export class RestoreDirectory {
  readonly path: string
  readonly #units: DeployedUnits | null
  /** Null if the directory didn't exist. */
  #existingFiles: readonly string[] | null
  /** The directory and its parents, as far as they didn't exist. */
  readonly #missingDirectories: string[] = []

  constructor(path: string, units: DeployedUnits | null = null) {
    this.#units = units
    this.path = path
    this.#existingFiles = isDirectory(path) ? readdirSync(path) : null
    for (let parent = path; !pathExists(parent); parent = dirname(parent)) this.#missingDirectories.push(parent)
  }

  get hasShop(): boolean {
    return listProcessDirectories(this.path).length > 0
  }

  /** Under stopped units, the remains of a shop that has lost every log don't count, because it can't open again. */
  async assertNoShop(): Promise<void> {
    const shopFiles = listProcessDirectories(this.path)
    if (shopFiles.length === 0) return

    const problem = `${this.path} already contains a shop (${shopFiles[0]})`
    if (this.#units === null) throw new CommandLineError(`${problem}; choose another directory with --data`)

    // A running replica may still have its deleted log open.
    if (!(await areUnitsStopped(this.path, this.#units))) {
      throw new CommandLineError(`${problem}; to replace it, first stop it with: ${unitsInstallation.stopCommand}`)
    }
    if (findLostLogProblem(this.path) !== null) return

    const command = formatMoveAsideCommand(this.path, shopFiles)
    throw new CommandLineError(`${problem}; to replace it, first move it aside with: ${command}`)
  }

  /** Like `assertNoShop`, and then moves the remains of a lost shop out of the way. Returns messages to print. */
  async makeRoom(): Promise<string[]> {
    await this.assertNoShop()
    const leftovers = listProcessDirectories(this.path)
    // The restored directories take these names, and must count as new to get their owner.
    this.#existingFiles = this.#existingFiles?.filter(name => !leftovers.includes(name)) ?? null

    for (const name of leftovers) removeIfEmpty(join(this.path, name))
    const names = listProcessDirectories(this.path)
    if (names.length === 0) return []

    // The remains may hold the only trace of orders that are newer than the backup, so they aren't deleted.
    const lostShop = mkdtempSync(join(this.path, localFiles.lostShop.path.replace('*', '')))
    for (const name of names) renameSync(join(this.path, name), join(lostShop, name))

    return [`the remains of the lost shop are in ${lostShop}; delete them once you no longer need them`]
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

    for (const path of this.#missingDirectories) removeIfEmpty(path)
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

  #listNewFiles(): string[] {
    return this.#listFiles().filter(name => !this.#existingFiles?.includes(name))
  }

  #listFiles(): string[] {
    return isDirectory(this.path) ? readdirSync(this.path) : []
  }
}

function removeIfEmpty(path: string): void {
  if (isDirectory(path) && readdirSync(path).length === 0) rmdirSync(path)
}

function isDirectory(path: string): boolean {
  return pathExists(path) && statSync(path).isDirectory()
}
