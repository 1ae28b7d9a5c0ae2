import { type BackupDestination, type ChangeFolder, parseTrailer, selectUntilGap } from '@bazaar/backup'
import { LineCursor } from '@bazaar/contract'
import { decodeBodyLine, isBodyLine } from '@bazaar/data-directory'
import { CarriedBodies } from './carried-bodies.ts'
import { ReplacedOrders } from './replaced-orders.ts'
import { readWholeLines } from './replica-logs.ts'

/** Reads every intact line of a backup and its changes. Damage there may be the reason for restoring an earlier state. */
export class StoredState {
  readonly backupName: string
  readonly #bodies = new CarriedBodies((_path, salted) => salted.includes('"isErased"'))
  readonly orders = new ReplacedOrders(body => this.#bodies.read(body))
  readonly #readFiles = new Set<string>()
  #hasTrailer = false
  #hasDamagedLine = false
  #hasAllChanges = true

  private constructor(backupName: string) {
    this.backupName = backupName
    this.orders.isSameShop = true
    this.orders.onEntry = entry => this.#bodies.observe(entry)
  }

  static async read(destination: BackupDestination, folder: ChangeFolder): Promise<StoredState> {
    const state = new StoredState(folder.backupName)
    for await (const lines of readWholeLines(destination.get(folder.backupName))) state.#addLines(lines)

    await state.addChanges(folder)
    return state
  }

  get isDamaged(): boolean {
    return !this.#hasTrailer || this.#hasDamagedLine || !this.#hasAllChanges
  }

  /** Reads the unread files of the furthest run. If any are damaged or missing, another run may have their changes. */
  async addChanges(folder: ChangeFolder): Promise<void> {
    for (const run of folder.listRuns()) {
      for await (const [{ name }, content] of folder.read(run.filter(file => !this.#readFiles.has(file.name)))) {
        if (content === null) continue

        this.#addLines(content.lines)
        this.#readFiles.add(name)
      }
      folder.clearCache()

      const isIntact = selectUntilGap(run).filter(({ name }) => this.#readFiles.has(name)).length === run.length
      const hasBackup = folder.backupName === this.backupName
      this.#hasAllChanges = hasBackup && isIntact && run.at(-1)?.end.index === folder.files[0]?.end.index
      if (isIntact) return
    }
  }

  #addLines(lines: Buffer): void {
    for (const line = new LineCursor(lines); line.next();) {
      if (isBodyLine(line.text)) {
        const { id, salted } = decodeBodyLine(line.text)
        this.#bodies.add(id, salted)
      } else if (line.verify()) {
        this.orders.addLine(line)
      } else if (parseTrailer(line.text) !== null) {
        this.#hasTrailer = true
      } else if (!line.isEmpty) {
        this.#hasDamagedLine = true
      }
    }
  }
}
