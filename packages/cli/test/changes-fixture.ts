import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { BackupLog, formatChangeName, getChangeFolderName } from '@bazaar/backup'
import { encodeBodyLine } from '@bazaar/data-directory'
import { encodeChangeFile } from '../../backup/src/changes/change-file.ts'
import { longAgo, TestRestore } from './restore-fixture.ts'

export const atMinute = (minute: number) => longAgo + minute * 60_000
export const untilMinute = (minute: number) => ['--until', new Date(atMinute(minute)).toISOString()]

/** A shop that backs up to its `root`. Times are in minutes after its first backup, which has order 1. */
export class ShopWithChanges extends TestRestore {
  /** The backup that change files continue. */
  backup = ''
  #sequence = 0
  #backupCount = 0
  #sentCount = 0
  #runCount = 0
  #fileCount = 0

  static async create(prepare = (_shop: ShopWithChanges) => {}): Promise<ShopWithChanges> {
    const shop = new ShopWithChanges()
    shop.addOrder(1)
    prepare(shop)
    await shop.backUp(0)
    return shop
  }

  markAt(index: number) {
    const log = new BackupLog(index)
    log.consume(Buffer.from(this.lines.join('')))
    return log.end
  }

  /** Returns the backup's path. Until a backup is verified, the changes go on after the previous one. */
  async backUp(minute: number, { isVerified = true } = {}): Promise<string> {
    const time = new Date(atMinute(minute)).toISOString().replace(/[-:]|\.\d+/g, '')
    const name = `bazaar-aaaaaaaaaaaa-${String(++this.#sequence).padStart(6, '0')}-${time}.jsonl`
    this.trailer = { ...this.trailer, madeAt: atMinute(minute) + 1000 }

    if (isVerified) {
      this.backup = name
      this.#backupCount = this.events.length
      this.beginRun()
    }
    return this.writeBackup(name)
  }

  /** The runs' IDs are 000000000001, 000000000002, and so on. */
  beginRun(): void {
    this.#runCount++
    this.#fileCount = 0
    this.#sentCount = this.#backupCount
  }

  /** Writes a change file with the unsent entries, and returns its path. Like the shop, it has only the live bodies. */
  send(minute: number, trailer: object = {}): string {
    const [after, end] = [this.markAt(this.#sentCount), this.markAt(this.events.length)]
    const run = String(this.#runCount).padStart(12, '0')
    const name = formatChangeName({ run, number: ++this.#fileCount, madeAt: atMinute(minute), end })

    const changes = this.events.slice(this.#sentCount).flatMap(({ changes = [] }) => changes)
    const bodyIds = [...new Map(changes.map(({ path, body }) => [path, body?.id])).values()].filter(Boolean)
    const lines = [...bodyIds.map(id => encodeBodyLine(id, this.bodies.get(id))), ...this.lines.slice(this.#sentCount)]
    this.#sentCount = this.events.length

    const folder = join(this.root, getChangeFolderName(this.backup))
    const parts = encodeChangeFile(
      lines.map(line => Buffer.from(line)),
      { name, backup: this.backup, after, ...trailer },
    )
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, name), Buffer.concat(parts))
    return join(folder, name)
  }

  /** Places each of these orders at the minute that equals its number. */
  sell(...numbers: number[]): void {
    for (const number of numbers) this.addOrder(number, { at: atMinute(number) })
  }

  /** Like `sell`, and sends each order at once in a file of its own. */
  sendOrders(...numbers: number[]): string[] {
    return numbers.map(number => {
      this.sell(number)
      return this.send(number)
    })
  }

  saveBody(minute: number, path: string, content: object): void {
    this.addRecord(path, '{}', Buffer.from(JSON.stringify(content)), atMinute(minute))
  }

  readBody(path: string) {
    return JSON.parse(this.read(`order-1/bodies/${this.readLog().records.get(path).body.id}`).slice(16))
  }

  /** The keys of the orders in the data directory, without their prefix. */
  listOrders(): string[] {
    return this.readLog().entries.flatMap(({ type, key }) => (type === 'order' ? key.replace('order-', '') : []))
  }

  /** Restores into an empty data directory, and returns `listOrders`. */
  async restoreOrders(source = this.root, ...args: string[]): Promise<string[]> {
    rmSync(this.data, { recursive: true, force: true })
    this.output = ''
    await this.runFrom(source, ...args)
    return this.listOrders()
  }

  /** Runs a restore that must be refused. Returns its message, and the orders that each of its choices restores. */
  async tryChoices(source = this.root, ...args: string[]): Promise<{ message: string; choices: string[][] }> {
    const { message } = await this.restoreOrders(source, ...args).then(
      orders => Promise.reject(new Error(`it restored the orders ${orders}`)),
      error => error,
    )

    const choices: string[][] = []
    for (const [choice] of message.matchAll(/\/\S+\.jsonl(?: --until \S+)?$/gm)) {
      choices.push(await this.restoreOrders(...choice.split(' ')))
    }
    return { message, choices }
  }

  /** Goes on with the shop in the data directory, as after starting it. */
  adoptRestoredShop(): void {
    const events = this.readLog().entries.map(({ index, crc, ...event }) => event)
    this.events.splice(0, this.events.length, ...events)

    const bodies = join(this.data, 'order-1/bodies')
    mkdirSync(bodies, { recursive: true })
    this.bodies.clear()
    for (const id of readdirSync(bodies)) this.bodies.set(id, readFileSync(join(bodies, id)))
  }

  /** Puts the shop's present log into the data directory, as a running shop has it. */
  install(): void {
    for (const name of ['order-1', 'order-2', 'order-3']) {
      mkdirSync(join(this.data, name, 'bodies'), { recursive: true })
      writeFileSync(join(this.data, name, 'log.jsonl'), this.lines.join(''))
      for (const [id, salted] of this.bodies) writeFileSync(join(this.data, name, 'bodies', id), salted)
    }
  }
}
