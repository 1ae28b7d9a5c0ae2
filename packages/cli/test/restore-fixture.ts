/** Runs `bazaar restore` in this process, on real files. The prompts, the recovery, and the database are fakes. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { BackupLog, BackupWriter } from '@bazaar/backup'
import { bodySaltBytes, createFormatEvent, encodeLogEvent, encodeLogLine, type LogEvent } from '@bazaar/contract'
import { hashBody } from '@bazaar/data-directory'
import { mockModule } from '../../../test/support/mock-module.ts'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import type { RestoreTarget } from '../src/restore/restore-targets.ts'

let current: TestRestore

await mockModule(import.meta.resolve('../../terminal/src/prompt.ts'), {
  promptUser: async () => current.answers.shift() ?? null,
})
await mockModule(import.meta.resolve('../src/commands/recover.ts'), { runRecovery: async () => current.recover() })
await mockModule(import.meta.resolve('../src/restore/restore-targets.ts'), {
  async fillDatabase(_url: string, produce: (target: RestoreTarget) => Promise<unknown>) {
    const result = await produce({ async writeBody() {}, async writeLog() {}, async eraseBody() {} })
    if (current.databaseError !== null) throw current.databaseError
    return result
  },
})
const { restoreCommand } = await import('../src/commands/restore.ts')
const { runCommand } = await import('@bazaar/terminal')

/** The time of a backup's entries, unless a test gives another. */
export const longAgo = Date.UTC(2020, 0, 1)

export class TestRestore {
  readonly root = createTempDirectory()
  readonly data = join(this.root, 'new/data')
  readonly events: object[] = [
    createFormatEvent(6, { zone: 'UTC' }),
    { type: 'product', name: 'Tux', price: 10, quantity: 100, at: longAgo, key: '' },
  ]
  readonly bodies = new Map<string, Buffer>()
  /** What the user types at each prompt. Without any answers, there is no terminal. */
  answers: string[] = []
  trailer: object = { access: { isClosed: false } }
  output = ''
  databaseError: Error | null = null
  recover = () => 0

  /** An event may have a `term`, as the entries of a restored log do. Later events keep that term. */
  get lines(): string[] {
    let lastTerm = 1
    return this.events.map(({ term = lastTerm, ...event }, index) => {
      lastTerm = term
      return encodeLogLine(index + 1, term, encodeLogEvent(event as LogEvent))
    })
  }

  /** Adds a paid order for one Tux, and returns the index of its entry. */
  addOrder(number: number, fields: object = {}): number {
    const lines = [{ name: 'Tux', quantity: 1, price: 10, returned: 0, stock: -1 }]
    const order = { type: 'order', number, state: 'placed', until: 0, at: longAgo, held: 0, expired: 0, returned: 0 }
    return this.events.push({ ...order, key: `order-${number}`, lines, created: longAgo, ...fields })
  }

  addRecord(path: string, value = '{}', content?: Buffer, at = longAgo): void {
    const serial = this.events.length
    const change = { path, value, body: content && this.#addBody(`1-${serial}`, content) }
    this.events.push({ type: 'records', serial, changes: [change], at, key: '' })
  }

  async writeBackup(name = 'backup.jsonl'): Promise<string> {
    const chunks: Buffer[] = []
    const writer = new BackupWriter(async bytes => void chunks.push(Buffer.from(bytes)))
    for (const [id, salted] of this.bodies) await writer.writeBody(id, salted)

    const log = new BackupLog()
    await writer.writeLines(log.consume(Buffer.from(this.lines.join(''))))
    await writer.writeTrailer(log, this.trailer)

    writeFileSync(join(this.root, name), Buffer.concat(chunks))
    return join(this.root, name)
  }

  async run(...args: string[]): Promise<number> {
    return this.runFrom(await this.writeBackup(), ...args)
  }

  async runFrom(source: string, ...args: string[]): Promise<number> {
    current = this
    const workingDirectory = process.cwd()
    const { log } = console
    console.log = line => {
      this.output += `${line}\n`
    }
    process.stdin.isTTY = this.answers.length > 0

    try {
      return await runCommand(restoreCommand, [source, '--data', this.data, ...args])
    } finally {
      console.log = log
      process.chdir(workingDirectory)
      process.exitCode = undefined
    }
  }

  read(path: string): string {
    return readFileSync(join(this.data, path), 'latin1')
  }

  /** Validates the restored log, and returns its entries and live records. */
  readLog() {
    const lines = this.read('order-1/log.jsonl').split(/(?<=\n)/)
    const log = new BackupLog()
    for (const line of lines) log.consume(Buffer.from(line))
    return { entries: lines.map(line => JSON.parse(line)), records: log.records }
  }

  #addBody(id: string, content: Buffer) {
    const salted = Buffer.concat([Buffer.alloc(bodySaltBytes), content])
    this.bodies.set(id, salted)
    return { id, size: content.length, hash: hashBody(salted) }
  }
}
