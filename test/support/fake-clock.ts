import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestShop } from './test-shop.ts'

/** Controls the wall clock of all of a shop's processes and commands. Create it before the shop starts. */
export class FakeClock {
  /** A script that runs Node.js with this clock. */
  readonly nodeWrapper: string
  /** Holds the difference between the fake clock and the real one, in milliseconds. */
  readonly #offsetFile: string
  #offsetMs = 0

  constructor({ directory, environment }: Pick<TestShop, 'directory' | 'environment'>) {
    this.#offsetFile = join(directory, 'offset')

    // `process.uptime` moves along, so that a running shop takes a change for time that has passed, and not for a jump.
    // The clock module patches `Date.now`. It also points `process.execPath` at a wrapper script that loads the module
    // again, so that child processes get the same clock.
    const clockModule = join(directory, 'clock.mjs')
    this.nodeWrapper = join(directory, 'node')
    writeFileSync(this.nodeWrapper, `#!/bin/sh\nexec '${process.execPath}' --import '${clockModule}' "$@"\n`, {
      mode: 0o755,
    })
    writeFileSync(
      clockModule,
      `import { readFileSync } from 'node:fs'
      const { now } = Date
      Date.now = () => now() + Number(readFileSync(${JSON.stringify(this.#offsetFile)}, 'latin1'))
      const { uptime } = process
      process.uptime = () => uptime() + (Date.now() - now()) / 1000
      process.execPath = ${JSON.stringify(this.nodeWrapper)}`,
    )

    environment.NODE_OPTIONS = `--import ${clockModule}`
    this.advance(0)
  }

  now(): number {
    return Date.now() + this.#offsetMs
  }

  /** Moves the clock to `time`, and lets it run from there. */
  set(time: string): void {
    this.advance(Date.parse(time) - this.now())
  }

  advance(durationMs: number): void {
    this.#offsetMs += durationMs

    // Renaming is atomic, so no process ever reads a half-written offset.
    const tempFile = `${this.#offsetFile}.tmp`
    writeFileSync(tempFile, String(this.#offsetMs))
    renameSync(tempFile, this.#offsetFile)
  }
}
