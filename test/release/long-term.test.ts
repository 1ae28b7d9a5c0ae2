import { execFileSync } from 'node:child_process'
import { randomInt, randomUUID } from 'node:crypto'
import { chmodSync, copyFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import t, { type Test } from 'tap'
import {
  findAvailablePort,
  findPostgresBinDirectory,
  PostgresServer,
} from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { createSelfSignedCertificate, opensslSkipReason } from '../support/certificate.ts'
import { repoRoot } from '../support/exec.ts'
import { FakeClockShop } from '../support/fake-clock-shop.ts'
import { postgresSkipReason } from '../support/postgres.ts'
import { runAsNobodyPrefix } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

/** A year of a shop, from the release b636a80 to the last commit. Clients buy all the while, and note what they are told. */
const isLong = process.env.BAZAAR_SOAK !== '1' && 'builds three releases; with --soak'
const skip = isLong || postgresSkipReason || opensslSkipReason || (process.getuid?.() !== 0 && 'needs root')

const stock = 1_000_000
const names = ['Tux', 'Fox', 'Whale']

/** How long a client repeats a request while the shop is closed. A way back builds a release meanwhile. */
const closedMaxMs = 600_000
const cents = (amount = 0): number => Math.round(amount * 100)
const sum = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0)

interface Told {
  number: number
  state: string
  total: number
  refunded?: number
  lines: { name: string; quantity: number; price: number; returned: number }[]
}

/** What counts of an order: what the client was told last must be in the shop for ever. */
const essenceOf = ({ number, state, total, refunded = 0, lines }: Told): Told => {
  return {
    number,
    state,
    total,
    refunded,
    lines: lines.map(({ name, quantity, price, returned }) => ({ name, quantity, price, returned })),
  }
}

class Clients {
  told = new Map<number, Told>()
  /** Every number that a client has got, also for orders that a restore has lost. */
  readonly numbers = new Set<number>()
  readonly faults: string[] = []
  /** How many requests had to be sent again. */
  repeats = 0
  /** False while the shop may still go back to a release without extras and refunds. */
  usesAll = false
  #isBuying = false
  #running: Promise<unknown> = Promise.resolve()
  readonly #url: string
  readonly #token: string

  constructor(url: string, token: string) {
    this.#url = url
    this.#token = token
  }

  start(): void {
    this.#isBuying = true

    const client = async () => {
      for (; this.#isBuying; await sleep(20)) await this.#shop().catch(error => this.faults.push(String(error)))
    }

    this.#running = Promise.all(Array.from({ length: 4 }, client))
  }

  /** Resolves when each client has finished its order. */
  async stop(): Promise<void> {
    this.#isBuying = false
    await this.#running
  }

  async haveBought(): Promise<void> {
    const before = this.numbers.size
    await waitFor(`more orders, after ${this.faults.slice(0, 3)}`, () => this.numbers.size > before + 50)
  }

  async #shop(): Promise<void> {
    const lines = names.slice(randomInt(names.length)).map(name => ({ name, quantity: randomInt(1, 4) }))
    const extras = this.usesAll ? [{ title: 'Shipping', price: randomInt(1, 999) / 100 }] : undefined
    const isPlain = randomInt(3) === 0
    const { number } = await this.#send(
      'POST',
      '/orders',
      isPlain ? (lines[0] as object) : { lines, extras, hold: 3600 },
    )
    if (this.numbers.has(number)) this.faults.push(`number ${number} was given twice`)
    this.numbers.add(number)

    const change = (body: object) => this.#send('PATCH', `/orders/${number}`, body)
    const order = await change({ state: 'placed' })
    if (randomInt(4) > 0) return

    await change({ lines: [{ name: order.lines[0]?.name, returned: 1 }] })
    if (this.usesAll) await change({ refunded: order.lines[0]?.price })
  }

  /** Sends a request with the same key until the shop answers. */
  async #send(method: string, path: string, body: object): Promise<Told> {
    const headers = {
      authorization: `Bearer ${this.#token}`,
      'content-type': 'application/json',
      'idempotency-key': randomUUID(),
    }

    for (const deadline = performance.now() + closedMaxMs; performance.now() < deadline; await sleep(100)) {
      const answer = await fetch(this.#url + path, { method, headers, body: JSON.stringify(body) })
        .then(response => response.json() as Promise<{ data?: Told; error?: { code: number } }>)
        .catch(() => null)
      if (answer?.data !== undefined) {
        if (method === 'PATCH') this.told.set(answer.data.number, essenceOf(answer.data))
        return answer.data
      }
      if (answer !== null && answer.error?.code !== 503) throw new Error(`${method} ${path}: ${JSON.stringify(answer)}`)

      this.repeats++
    }

    throw new Error('the shop stays closed')
  }
}

t.test(
  'after a year of upgrades, dumps, clocks, certificates, users and moves, every cent is right',
  { skip },
  async t => {
    // The certificates of this test vouch for themselves.
    process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0'
    if (tmpdir() !== '/tmp') chmodSync(tmpdir(), 0o711)
    const shop = new FakeClockShop(t, '2027-01-10T12:00Z')
    const database = await PostgresServer.create()
    const [live, renewed] = [
      createSelfSignedCertificate(shop.directory, 'live.example'),
      createSelfSignedCertificate(shop.directory, 'renewed.example'),
    ]
    shop.repoDirectory = join(shop.directory, 'clone')
    Object.assign(shop.environment, {
      BAZAAR_PORT: String(await findAvailablePort()),
      BAZAAR_STOCK: String(stock),
      BAZAAR_TLS_CERT: live.cert,
      BAZAAR_TLS_KEY: live.key,
      // The files will belong to `nobody`, so they must not be links into root's cache of packages.
      npm_config_package_import_method: 'copy',
    })

    const git = (...words: string[]) =>
      execFileSync('git', ['-c', 'safe.directory=*', ...words], { encoding: 'utf8' }).trim()
    const checkOut = (commit: string) => git('-C', shop.repoDirectory, 'checkout', '--quiet', commit)
    const giveToUser = () => execFileSync('chown', ['-Rh', 'nobody:', shop.directory])

    const asRoot = async (...words: string[]) => {
      shop.commandPrefix = []
      return shop.runOrThrow(...words).finally(() => {
        shop.commandPrefix = runAsNobodyPrefix
      })
    }

    const newest = git('-C', repoRoot, 'rev-parse', 'HEAD')
    git('clone', '--quiet', repoRoot, shop.repoDirectory)
    checkOut('b636a80')
    await shop.up('--orders', 'token')

    const token = (await shop.runOrThrow('token', 'add', 'checkout', '--may', 'orders')).trim()
    const signed = { authorization: `Bearer ${token}` }
    await waitFor(
      'the shop knows the token',
      async () => (await shop.request('GET', '/orders', undefined, signed)).status === 200,
    )

    const clients = new Clients(shop.url, token)
    t.teardown(async () => {
      await clients.stop()
      database.destroy()
    })
    clients.start()

    const month = async (day: string, name: string, story: (t: Test) => Promise<unknown>) => {
      await t.test(`${day}: ${name}`, async t => {
        shop.setClock(`${day}T12:00Z`)
        await clients.haveBought()
        await story(t)
        await clients.haveBought()
        t.strictSame(clients.faults.splice(0).slice(0, 3), [])
      })
    }

    const withoutRepeats = async (t: Test, work: () => Promise<unknown>) => {
      const { repeats } = clients
      await work()
      t.equal(clients.repeats, repeats, 'no request has failed')
    }

    /** Makes a copy, lets clients buy, and goes back to the copy. Only the orders between are lost, and no number comes again. */
    const goBack = async (copy: () => unknown, meanwhile: () => unknown, restore: () => Promise<unknown>) => {
      await clients.stop()
      await copy()
      const copied = new Map(clients.told)
      clients.start()
      await meanwhile()
      await clients.haveBought()
      await clients.stop()
      await restore()
      clients.told = copied
      clients.start()
    }

    await month('2027-01-20', 'an upgrade from b636a80, and the way back with the copy', async t => {
      const upgrade = () => {
        checkOut(newest)
        return withoutRepeats(t, () => shop.runOrThrow('upgrade'))
      }

      const wayBack = () =>
        shop.runDocCommands('docs/upgrade.md', 'You can then go back only with the copy', {
          '6557d3f': 'b636a80',
          'restore before.copy': `restore before.copy --next-number ${Math.max(...clients.numbers) + 1}`,
          'git checkout': `git -C ${shop.repoDirectory} checkout`,
        })

      await goBack(() => shop.runOrThrow('backup', 'before.copy'), upgrade, wayBack)
      t.equal(
        (await shop.request('POST', '/orders', { name: 'Tux', quantity: 1 }, { authorization: 'none' })).status,
        401,
      )
    })

    await month('2027-02-15', 'the shop gets a user of its own, and root upgrades it', async t => {
      await shop.runOrThrow('down')
      giveToUser()
      shop.commandPrefix = runAsNobodyPrefix
      await shop.up()
      await clients.haveBought()
      checkOut(newest)
      await withoutRepeats(t, () => asRoot('upgrade'))
      clients.usesAll = true
      await asRoot('backup', 'nightly.copy')
      await shop.runOrThrow('backup', 'nightly.copy')
    })

    await month('2027-03-15', 'the shop moves to another folder', async () => {
      const moved = join(shop.directory, 'moved')
      await shop.runDocCommands('docs/operate.md', '**To move a shop,**', { '/mnt/new/shop': moved })
      shop.dataDirectory = moved
    })

    await month('2027-04-15', 'a certificate is renewed, and its key comes later', async t => {
      await withoutRepeats(t, async () => {
        copyFileSync(renewed.cert, live.cert)
        await waitFor('the metric', async () =>
          /^bazaar_certificate_unusable\S* 1$/m.test((await shop.request('GET', '/metrics')).text),
        )
        t.match(await shop.run('restart'), { status: 1, stderr: /is not the key of/ })

        copyFileSync(renewed.key, live.key)
        await waitFor('the log', () =>
          shop.readLog('frontend-1').includes('now serves the certificate for CN=renewed.example'),
        )
        await shop.runOrThrow('restart')
      })
    })

    const wrongClock = async (today: string) => {
      shop.setClock('2028-09-01T12:00Z')
      await clients.haveBought()
      shop.setClock(`${today}T13:00Z`)
      await clients.haveBought()
      await shop.runOrThrow('clock', '--today', today)
    }

    await month('2027-05-15', 'the clock is a year ahead, and is set right', () => wrongClock('2027-05-15'))
    await month('2027-06-15', 'the time zone changes', () => shop.runOrThrow('clock', '--time-zone', 'Europe/Berlin'))

    await month('2027-07-15', 'root moves the orders into PostgreSQL', async () => {
      await shop.runOrThrow('down')
      await shop.up('--port', '0')
      await asRoot('backup', 'last.copy')
      await shop.runOrThrow('down')
      shop.dataDirectory = join(shop.directory, 'with-database')
      shop.environment.BAZAAR_DATABASE = database.url
      await asRoot('restore', 'last.copy')
      await shop.up()
    })

    for (const [day, isStopped] of [
      ['2027-08-15', true],
      ['2027-09-15', false],
    ] as const) {
      await month(day, `a dump is restored while the shop ${isStopped ? 'is stopped' : 'runs'}`, async () => {
        const dump = join(shop.directory, 'shop.sql')
        const postgres = (program: string, ...words: string[]) =>
          execFileSync(join(findPostgresBinDirectory() ?? '', program), words, { stdio: 'ignore' })

        const restore = async () => {
          if (isStopped) await shop.runOrThrow('down')
          database.sql('CREATE DATABASE dumped', 'postgres')
          postgres('psql', '-f', dump, database.url.replace(/shop$/, 'dumped'))
          database.sql('DROP DATABASE shop WITH (FORCE)', 'postgres')
          database.sql('ALTER DATABASE dumped RENAME TO shop', 'postgres')
          if (isStopped) await shop.up()
        }

        await goBack(
          () => postgres('pg_dump', '-f', dump, database.url),
          () => {},
          restore,
        )
      })
    }

    await month('2027-10-15', 'the leader and the database are killed, and the clock is ahead once more', async () => {
      await shop.runOrThrow('kill', 'leader')
      await clients.haveBought()
      database.kill()
      await waitFor('PostgreSQL starts again', () =>
        Promise.try(() => database.start()).then(
          () => true,
          () => false,
        ),
      )

      await wrongClock('2027-10-15')
    })

    await month('2027-11-15', 'root moves the orders back into files', async () => {
      await shop.runOrThrow('down')
      await shop.up('--port', '0')
      await shop.runOrThrow('backup', 'last.copy')
      await shop.runOrThrow('down')
      shop.dataDirectory = join(shop.directory, 'in-files')
      shop.environment.BAZAAR_DATABASE = ''
      await asRoot('restore', 'last.copy')
      await shop.up()
    })

    await month('2027-12-15', 'prices change', () => shop.request('PUT', '/products/Tux', { price: 19.99 }))
    await clients.stop()

    /** Compares the stock, the orders from a number on, and the sales from a day on with what the clients were told. */
    const compare = async (t: Test, after: number, from: string, to: string) => {
      const all = [...clients.told.values()].sort((one, other) => one.number - other.number)
      const told = all.filter(({ number }) => number > after)
      const stored: Told[] = []

      for (let next: number | null = after; next !== null; ) {
        const page = await shop.request('GET', `/orders?after=${next}&limit=1000`)
        stored.push(...page.data.map(essenceOf))
        next = page.next
      }

      t.equal(stored.length, told.length, `${told.length} orders`)
      t.strictSame(
        told.filter((order, at) => !isDeepStrictEqual(order, stored[at])).slice(0, 3),
        [],
        'each as its client was told',
      )

      const sales = await shop.request('GET', `/sales?from=${from}&to=${to}`)
      t.equal(cents(sales.charged), sum(told.map(({ total }) => cents(total))), `charged: ${sales.charged}`)
      t.equal(cents(sales.refunded), sum(told.map(({ refunded }) => cents(refunded))), `refunded: ${sales.refunded}`)

      const lines = all.flatMap(({ lines }) => lines)
      for (const name of names) {
        const sold = sum(lines.filter(line => line.name === name).map(({ quantity, returned }) => quantity - returned))
        t.equal((await shop.request('GET', `/products/${name}`)).data.quantity, stock - sold, `the stock of ${name}`)
      }
    }

    await t.test('every order and every cent of the year', t => compare(t, 0, '2027-01-01', '2027-12-15'))

    const lastOfYear = Math.max(...clients.numbers)
    shop.setClock('2028-01-01T12:00Z')
    clients.start()
    await month('2028-01-10', 'the old year is put away', async t => {
      const here = { '2026-01-01': '2028-01-01', ' data/': ` ${shop.dataDirectory}/` }
      t.match(await shop.runDocCommands('docs/operate.md', '**To put old orders away,**', here), /put away: \d{4}/)
    })
    await clients.stop()
    await t.test('every order and every cent of the new year', t => compare(t, lastOfYear, '2028-01-01', '2028-01-10'))
    t.comment(
      `${clients.numbers.size} orders, ${clients.numbers.size - clients.told.size} of them after a copy that was restored`,
    )
  },
)
