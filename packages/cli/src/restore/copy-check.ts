import {
  type BackupDestination,
  type BackupLog,
  type ChangeFolder,
  isSameMark,
  type StoredBackup,
  type StoredChanges,
} from '@bazaar/backup'
import { describeOtherCopy, findEarlierChanges } from './restore-changes.ts'
import { createChoiceError, formatArguments } from './restore-place.ts'
import { describeReach } from './restore-points.ts'
import { StoredState } from './stored-state.ts'

/** Refuses a restore from a destination to which two copies of the shop have written, unless the user has chosen. */
export class CopyCheck {
  readonly #destination: BackupDestination
  readonly #changes: StoredChanges
  readonly #previous: ChangeFolder | null
  #knowsPrevious = false

  private constructor(destination: BackupDestination, changes: StoredChanges, previous: ChangeFolder | null) {
    this.#destination = destination
    this.#changes = changes
    this.#previous = previous
  }

  static async prepare(
    destination: BackupDestination,
    backups: readonly StoredBackup[],
    changes: StoredChanges,
  ): Promise<CopyCheck> {
    const backup = backups.find(({ name }) => name === changes.folder.backupName)
    return new CopyCheck(destination, changes, backup ? await findEarlierChanges(destination, backups, backup) : null)
  }

  /** Call this after each entry of the restored log. */
  observe(log: BackupLog): void {
    const previousEnd = this.#previous?.files[0]?.end
    if (previousEnd?.index === log.lastIndex) this.#knowsPrevious ||= isSameMark(log.end, previousEnd)
  }

  /**
   * A shop that has gone back doesn't continue its previous backup either, but it has skipped that backup's order
   * numbers. An old server that has booted again doesn't know them.
   */
  async assertKnowsPrevious(log: BackupLog): Promise<void> {
    const previous = this.#previous
    const { folder, until } = this.#changes
    if (previous?.files[0] === undefined || this.#knowsPrevious) return

    // The previous backup's last file may end after `--until`. The restored log then can't have that entry.
    if (previous.files[0].madeAt > until) return

    const { orders } = await StoredState.read(this.#destination, previous)
    this.#knowsPrevious = orders.lastNumber <= log.lastOrderNumber
    if (this.#knowsPrevious) return

    const problem =
      'the newest backup is from another copy of the shop, or from after going back with --next-number: ' +
      `its order numbers end at ${log.lastOrderNumber}, ` +
      `but those of the backup before it, with ${describeReach(previous)}, end at ${orders.lastNumber}`
    throw createChoiceError(problem, [
      this.#formatChoice(previous, Number.POSITIVE_INFINITY),
      this.#formatChoice(folder, until),
    ])
  }

  /** Takes the changes that were read, which `--replace` may have listed again since `prepare`. */
  assertNoDivergingRun(changes: StoredChanges): void {
    const otherCopy = describeOtherCopy(changes)
    if (otherCopy === null) return

    const problem = `the newest backup has ${describeReach(changes.folder)}, but ${otherCopy}`
    throw createChoiceError(problem, [this.#formatChoice(changes.folder, changes.until)])
  }

  #formatChoice({ backupName }: ChangeFolder, until: number): string {
    return formatArguments(this.#destination, backupName, until)
  }
}
