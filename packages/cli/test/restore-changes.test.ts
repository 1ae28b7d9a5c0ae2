import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { BackupLog, formatChangeName, getChangeFolderName } from '@bazaar/backup'
import { encodeLogEvent, encodeLogLine } from '@bazaar/contract'
import { encodeBodyLine } from '@bazaar/data-directory'
import t from 'tap'
import { encodeChangeFile } from '../../backup/src/changes/change-file.ts'
import { TestRestore } from './restore-fixture.ts'

// The fixture has to mock the prompts before this module imports them.
const { hasLogUpTo } = await import('../src/restore/restore-changes.ts')

const nameBackup = (sequence: number, time: string) => `bazaar-aaaaaaaaaaaa-00000${sequence}-${time}Z.jsonl`
const backup = nameBackup(1, '20200101T000000')

/** The backups' trailers have the present time, so the changes have to come later. */
const atMinute = (minute: number) => Date.UTC(2090, 0, 1, 0, minute)

/** A shop whose backup has order 1. */
class ShopWithChanges extends TestRestore {
  #sentCount = 0
  #fileCount = 0
  #run = ''
  #backupCount = 0

  static async create(prepare = (_shop: ShopWithChanges) => {}): Promise<ShopWithChanges> {
    const shop = new ShopWithChanges()
    shop.addOrder(1)
    prepare(shop)
    await shop.writeBackup(backup)
    mkdirSync(join(shop.root, getChangeFolderName(backup)))
    shop.#backupCount = shop.events.length
    shop.beginRun('1')
    return shop
  }

  get lines(): string[] {
    return this.events.map((event, index) => encodeLogLine(index + 1, 1, encodeLogEvent(event)))
  }

  markAt(index: number) {
    const log = new BackupLog(index)
    log.consume(Buffer.from(this.lines.join('')))
    return log.end
  }

  beginRun(digit: string): void {
    this.#run = digit.repeat(12)
    this.#fileCount = 0
    this.#sentCount = this.#backupCount
  }

  /** Writes a change file with the unsent entries, and returns its path. */
  send(minute: number, trailer: object = {}): string {
    const end = this.markAt(this.events.length)
    const name = formatChangeName({ run: this.#run, number: ++this.#fileCount, madeAt: atMinute(minute), end })
    const bodyIds = this.events
      .slice(this.#sentCount)
      .flatMap(({ changes = [] }) => changes.flatMap(({ body }) => body?.id ?? []))
    const lines = [...bodyIds.map(id => encodeBodyLine(id, this.bodies.get(id))), ...this.lines.slice(this.#sentCount)]
    const after = this.markAt(this.#sentCount)
    this.#sentCount = this.events.length

    const path = join(this.root, getChangeFolderName(backup), name)
    const parts = encodeChangeFile(
      lines.map(line => Buffer.from(line)),
      { name, backup, after, ...trailer },
    )
    writeFileSync(path, Buffer.concat(parts))
    return path
  }

  /** Sends each of these orders in a file of its own, at the minute that equals its number. */
  sendOrders(...numbers: number[]): string[] {
    return numbers.map(number => {
      this.addOrder(number)
      return this.send(number)
    })
  }

  /** Restores into an empty data directory, and returns the keys of the orders. */
  async restoreOrders(source = this.root, ...args: string[]): Promise<string[]> {
    rmSync(this.data, { recursive: true, force: true })
    this.output = ''
    await this.runFrom(source, ...args)
    return this.readLog().entries.flatMap(({ type, key }) => (type === 'order' ? key.replace('order-', '') : []))
  }
}

t.test('a restore has the changes up to the latest or a given time, and a named backup stays as it is', async t => {
  const shop = await ShopWithChanges.create()
  const numbers = Array.from({ length: 40 }, (_, offset) => offset + 2)
  shop.sendOrders(...numbers)

  t.strictSame(await shop.restoreOrders(), ['1', ...numbers.map(String)])
  t.match(shop.output, 'added the changes up to 2090-01-01T00:41:00.000Z; files: 40\n')
  t.notMatch(shop.output, 'warning')
  t.strictSame(await shop.restoreOrders(shop.root, '--until', '2090-01-01T01:03:59+01:00'), ['1', '2', '3'])
  t.strictSame(await shop.restoreOrders(join(shop.root, backup)), ['1'])
  t.strictSame(await shop.restoreOrders(join(shop.root, backup), '--until', '2090-01-01T00:02Z'), ['1', '2'])

  await t.rejects(shop.restoreOrders(shop.root, '--until', '2090-01-01'), { message: /--until must be a time/ })
  await t.rejects(shop.restoreOrders(shop.root, '--until', '2019-01-01T00:00Z'), { message: /no backup from before/ })
  await t.rejects(shop.restoreOrders(shop.root, '--until', '2020-01-01T00:01Z'), { message: /finished after that/ })
})

const damaged = /weren't restored, because 1{12}-0002-\S+ is damaged or from another shop/
const faults: Record<string, [(paths: string[]) => void, RegExp]> = {
  'has a wrong byte': [([, path]) => writeFileSync(path, readFileSync(path, 'latin1').replace('Tux', 'Tax')), damaged],
  'is cut short': [([, path]) => writeFileSync(path, readFileSync(path).subarray(0, -80)), damaged],
  'is empty': [([, path]) => writeFileSync(path, ''), damaged],
  "has another file's content": [([, path, next]) => copyFileSync(next, path), damaged],
  'is missing': [
    ([, path]) => rmSync(path),
    /up to 2090-01-01T00:04:00.000Z, weren't restored, because a change file is missing/,
  ],
}

for (const [fault, [apply, warning]] of Object.entries(faults)) {
  t.test(`a restore stops before a change file that ${fault}, and says so`, async t => {
    const shop = await ShopWithChanges.create()
    apply(shop.sendOrders(2, 3, 4))

    t.strictSame(await shop.restoreOrders(), ['1', '2'])
    t.match(shop.output, 'added the changes up to 2090-01-01T00:02:00.000Z')
    t.match(shop.output, warning)
  })
}

t.test("changes that continue another shop's backup are left out, even if that has the same name", async t => {
  const shop = await ShopWithChanges.create()
  shop.events.pop()
  shop.addOrder(1, { key: 'order-of a stranger' })
  shop.sendOrders(2)

  t.strictSame(await shop.restoreOrders(), ['1'])
  t.match(shop.output, /added no changes.*\nwarning: .* is damaged or from another shop/)
})

t.test('a restore takes the furthest run that it can read, and warns only if another copy wrote one', async t => {
  const shop = await ShopWithChanges.create()
  shop.sendOrders(2, 3)
  shop.beginRun('2')
  const repeated = shop.send(4)
  t.strictSame(await shop.restoreOrders(), ['1', '2', '3'])
  t.notMatch(shop.output, 'warning')

  writeFileSync(repeated, '')
  t.strictSame(await shop.restoreOrders(), ['1', '2', '3'])
  t.notMatch(shop.output, 'warning')

  shop.events.pop()
  shop.beginRun('3')
  shop.addOrder(3, { key: 'order-3 of a copy' })
  shop.addOrder(4)
  shop.send(9)
  t.strictSame(await shop.restoreOrders(), ['1', '2', '3 of a copy', '4'])
  t.match(shop.output, /warning: another copy of the shop .* move the files 3{12}-\* away/)
})

t.test('a backup that was never verified is used only if the earlier one has no later changes', async t => {
  const shop = await ShopWithChanges.create()
  shop.sendOrders(2)
  shop.addOrder(3)
  await shop.writeBackup(nameBackup(2, '20200102T000000'))
  t.strictSame(await shop.restoreOrders(), ['1', '2', '3'])

  shop.sendOrders(4)
  await shop.writeBackup(nameBackup(3, '20200103T000000'))
  shop.sendOrders(5)
  t.strictSame(await shop.restoreOrders(), ['1', '2', '3', '4', '5'])
})

t.test("what the changes have replaced doesn't come back from the backup", async t => {
  const shop = await ShopWithChanges.create(shop => {
    shop.addRecord('buyers/0', '{}', Buffer.from('Kim Example'))
    shop.addRecord('store/image/Tux', '{}', Buffer.from('damaged'))
    const access = { isClosed: false, isOpen: true, tokens: 'removed since' }
    shop.trailer = { access, lostImages: ['store/image/Tux'], secrets: { webhookHosts: ['removed.example'] } }
  })
  shop.addRecord('buyers/0', '{}', Buffer.from('erased'))
  shop.addRecord('store/image/Tux', '{}', Buffer.from('replaced'))
  shop.send(1, { access: { isClosed: true } })
  await shop.restoreOrders()

  const bodies = readdirSync(join(shop.data, 'order-1/bodies')).map(id => shop.read(`order-1/bodies/${id}`).slice(16))
  t.strictSame(bodies.sort(), ['erased', 'replaced'])
  t.notOk(existsSync(join(shop.data, 'tokens.json')))
  t.match(shop.output, 'orders need a token')
  t.notMatch(shop.output, /damaged records|removed\.example/)
})

t.test("--replace deletes its copy of the backup before it builds the other replicas' files", async t => {
  const shop = await ShopWithChanges.create()
  shop.sendOrders(2)
  await shop.restoreOrders()

  let stagedFiles: string[] = []
  shop.recover = () => {
    stagedFiles = readdirSync(join(shop.data, 'restoring'))
    return 0
  }
  await shop.runFrom(shop.root, '--replace', '--until', 'now')
  t.strictSame(stagedFiles, ['order-1', 'order-2', 'order-3'])
})

t.test('a shop counts as having all changes only if most of its logs do', async t => {
  const shop = await ShopWithChanges.create()
  shop.sendOrders(2)
  const hasAll = () => hasLogUpTo({ dataDirectory: shop.root, replicas: 3 }, shop.markAt(4))
  const writeLog = (name: string, text: string) => {
    mkdirSync(join(shop.root, name), { recursive: true })
    writeFileSync(join(shop.root, name, 'log.jsonl'), text)
  }

  const log = shop.lines.join('')
  writeLog('order-1', log)
  t.equal(await hasAll(), false)
  writeLog('order-2', log.replace('Tux', 'Tax'))
  writeLog('order-3', shop.lines.slice(0, -1).join(''))
  t.equal(await hasAll(), false)
  writeLog('order-3', log)
  t.equal(await hasAll(), true)
})
