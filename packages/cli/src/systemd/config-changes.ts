import { appendFileSync, readFileSync, realpathSync, rmSync, truncateSync } from 'node:fs'
import { pathExists, writeFileAtomic } from '@bazaar/data-directory'

/** Changes configuration files, and can put them all back if a later step of an installation fails. */
export class ConfigChanges {
  readonly #undoSteps: (() => Promise<void> | void)[] = []

  get isEmpty(): boolean {
    return this.#undoSteps.length === 0
  }

  /** Replaces a file. If it's a symbolic link, replaces its target. */
  async write(path: string, text: string, mode: number): Promise<void> {
    const target = pathExists(path) ? realpathSync(path) : path
    const oldText = pathExists(target) ? readFileSync(target, 'utf8') : null
    await writeFileAtomic(target, text, mode)

    if (oldText === null) this.#undoSteps.push(() => rmSync(target))
    else if (oldText !== text) this.#undoSteps.push(() => writeFileAtomic(target, oldText, mode))
  }

  /** Adds to someone else's file, which keeps its content, owner, and mode. */
  append(path: string, text: string): void {
    const oldSize = readFileSync(path).length
    this.#undoSteps.push(() => truncateSync(path, oldSize))
    appendFileSync(path, text)
  }

  /** Adds a step that undoes what another process may change because of these changes. */
  onRevert(undo: () => Promise<void>): void {
    this.#undoSteps.push(undo)
  }

  async revert(): Promise<void> {
    for (const undo of this.#undoSteps.splice(0).reverse()) await undo()
  }
}
