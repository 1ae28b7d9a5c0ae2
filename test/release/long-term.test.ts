import { execFileSync } from 'node:child_process'
import { randomInt, randomUUID } from 'node:crypto'
import { chmodSync, copyFileSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import t, { type Test } from 'tap'
import { findPostgresBinDirectory, PostgresServer } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { findFreePort } from '../../packages/lab/src/free-port.ts'
import { assertShape } from '../support/assert-shape.ts'
import { createSelfSignedCertificate, opensslSkipReason } from '../support/certificate.ts'
import { repoRoot } from '../support/exec.ts'
import { FakeClockShop } from '../support/fake-clock-shop.ts'
import { postgresSkipReason } from '../support/postgres.ts'
import { skipUnlessSoak } from '../support/soak.ts'
import { runAsNobodyPrefix } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

// Simulates a year in the life of a shop, from release b636a80 to the latest commit. Clients place orders the whole
// time and record the responses, which the shop must still agree with at the end.

const skip = skipUnlessSoak || postgresSkipReason || opensslSkipReason || (process.getuid?.() !== 0 && 'needs root')

const initialStock = 1_000_000
const productNames = ['Tux', 'Fox', 'Whale']

/** How long a client retries a request while the shop is closed. A rollback has to build a release in that time. */
const retryTimeoutMs = 600_000

const toCents = (amount = 0): number => Math.round(amount * 100)
const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)

interface OrderSummary {
  number: number
  state: string
  total: number
  refunded?: number
  lines: { name: string; quantity: number; price: number; returned: number }[]
}

/** Keeps only the fields that must never change after the shop has confirmed them to a client. */
function summarizeOrder({ number, state, total, refunded = 0, lines }: OrderSummary): OrderSummary {
  return {
    number,
    state,
    total,
    refunded,
    lines: lines.map(({ name, quantity, price, returned }) => ({ name, quantity, price, returned })),
  }
}

/** Four clients that keep placing, returning, and refunding random orders. */
class Clients {
  /** The latest confirmed state of each order, by order number. */
  confirmedOrders = new Map<number, OrderSummary>()
  /** Every order number that a client has received, including those of orders that were lost in a restore. */
  readonly numbers = new Set<number>()
  readonly errors: string[] = []
  retryCount = 0
  /** False while the shop may still roll back to a release without adjustments and refunds. */
  usesNewFeatures = false
  #isRunning = false
  #finished: Promise<unknown> = Promise.resolve()
  readonly #url: string
  readonly #token: string

  constructor(url: string, token: string) {
    this.#url = url
    this.#token = token
  }

  start(): void {
    this.#isRunning = true
    this.#finished = Promise.all(Array.from({ length: 4 }, () => this.#runClient()))
  }

  /** Resolves once every client has finished its current order. */
  async stop(): Promise<void> {
    this.#isRunning = false
    await this.#finished
  }

  async waitForOrders(): Promise<void> {
    const initialCount = this.numbers.size
    await waitFor(
      `more orders (errors so far: ${this.errors.slice(0, 3)})`,
      () => this.numbers.size > initialCount + 50,
    )
  }

  async #runClient(): Promise<void> {
    while (this.#isRunning) {
      await this.#placeRandomOrder().catch(error => this.errors.push(String(error)))
      await sleep(20)
    }
  }

  async #placeRandomOrder(): Promise<void> {
    const lines = productNames.slice(randomInt(productNames.length)).map(name => ({ name, quantity: randomInt(1, 4) }))
    const extras = this.usesNewFeatures ? [{ title: 'Shipping', price: randomInt(1, 999) / 100 }] : undefined
    const isSingleItem = randomInt(3) === 0
    const body = isSingleItem ? (lines[0] as object) : { lines, extras, hold: 3600 }

    const { number } = await this.#send('POST', '/orders', body)
    if (this.numbers.has(number)) this.errors.push(`order number ${number} was assigned twice`)
    this.numbers.add(number)

    const updateOrder = (changes: object) => this.#send('PATCH', `/orders/${number}`, changes)
    const order = await updateOrder({ state: 'placed' })

    const hasReturn = randomInt(4) === 0
    if (!hasReturn) return

    await updateOrder({ lines: [{ name: order.lines[0]?.name, returned: 1 }] })
    if (this.usesNewFeatures) await updateOrder({ refunded: order.lines[0]?.price })
  }

  /** Retries a request with the same idempotency key until the shop responds. */
  async #send(method: string, path: string, body: object): Promise<OrderSummary> {
    const headers = {
      authorization: `Bearer ${this.#token}`,
      'content-type': 'application/json',
      'idempotency-key': randomUUID(),
    }
    const deadline = performance.now() + retryTimeoutMs

    while (performance.now() < deadline) {
      const result = await fetch(this.#url + path, { method, headers, body: JSON.stringify(body) })
        .then(response => response.json() as Promise<{ data?: OrderSummary; error?: { code: number } }>)
        .catch(() => null)

      if (result?.data !== undefined) {
        if (method === 'PATCH') this.confirmedOrders.set(result.data.number, summarizeOrder(result.data))
        return result.data
      }

      const isRetryable = result === null || result.error?.code === 503
      if (!isRetryable) throw new Error(`${method} ${path}: ${JSON.stringify(result)}`)

      this.retryCount++
      await sleep(100)
    }

    throw new Error("the shop didn't reopen")
  }
}

t.test('the totals are exact after a year of upgrades, restores, clock errors, and migrations', { skip }, async t => {
  // This test's certificates are self-signed.
  process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0'
  if (tmpdir() !== '/tmp') chmodSync(tmpdir(), 0o711)

  const shop = new FakeClockShop(t, '2027-01-10T12:00Z')
  const database = await PostgresServer.create()
  const liveCertificate = createSelfSignedCertificate(shop.directory, 'live.example')
  const renewedCertificate = createSelfSignedCertificate(shop.directory, 'renewed.example')

  shop.repoDirectory = join(shop.directory, 'clone')
  Object.assign(shop.environment, {
    BAZAAR_PORT: String(await findFreePort()),
    BAZAAR_STOCK: String(initialStock),
    BAZAAR_TLS_CERT: liveCertificate.cert,
    BAZAAR_TLS_KEY: liveCertificate.key,
    // The files will belong to `nobody`, so they can't be hard links into root's package cache.
    npm_config_package_import_method: 'copy',
  })

  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'safe.directory=*', ...args], { encoding: 'utf8' }).trim()
  const checkOut = (commit: string) => git('-C', shop.repoDirectory, 'checkout', '--quiet', commit)
  const chownToNobody = () => execFileSync('chown', ['-Rh', 'nobody:', shop.directory])

  const runAsRoot = async (...args: string[]) => {
    shop.commandPrefix = []
    return shop.runOrThrow(...args).finally(() => {
      shop.commandPrefix = runAsNobodyPrefix
    })
  }

  const latestCommit = git('-C', repoRoot, 'rev-parse', 'HEAD')
  git('clone', '--quiet', repoRoot, shop.repoDirectory)
  checkOut('b636a80')
  await shop.up('--orders', 'token')

  const token = (await shop.runOrThrow('token', 'add', 'checkout', '--may', 'orders')).trim()
  const authHeaders = { authorization: `Bearer ${token}` }
  await waitFor(
    'the shop to accept the token',
    async () => (await shop.request('GET', '/orders', undefined, authHeaders)).status === 200,
  )

  // A title makes a sample the owner's product, whose orders count as sales.
  for (const name of productNames) await shop.request('PUT', `/products/${name}`, { title: `Plush ${name}` })

  const clients = new Clients(shop.url, token)
  t.teardown(async () => {
    await clients.stop()
    database.destroy()
  })
  clients.start()

  /** Sets the date and runs a scenario, with orders before and after it. */
  const testMonth = async (date: string, title: string, scenario: (t: Test) => Promise<unknown>) => {
    await t.test(`${date}: ${title}`, async t => {
      shop.setClock(`${date}T12:00Z`)
      await clients.waitForOrders()
      await scenario(t)
      await clients.waitForOrders()

      const errors = clients.errors.splice(0)
      t.strictSame(errors.slice(0, 3), [])
    })
  }

  const assertNoRetries = async (t: Test, action: () => Promise<unknown>) => {
    const { retryCount } = clients
    await action()
    t.equal(clients.retryCount, retryCount, 'no request failed')
  }

  /** Only the orders between the backup and the restore may be lost, and their numbers must not be reused. */
  const backUpAndRestore = async (steps: {
    backUp: () => unknown
    afterBackup?: () => unknown
    restore: () => Promise<unknown>
  }) => {
    await clients.stop()
    await steps.backUp()
    const backedUpOrders = new Map(clients.confirmedOrders)

    clients.start()
    await steps.afterBackup?.()
    await clients.waitForOrders()
    await clients.stop()

    await steps.restore()
    clients.confirmedOrders = backedUpOrders
    clients.start()
  }

  await testMonth('2027-01-20', 'the shop is upgraded from b636a80 and rolled back from a backup', async t => {
    const upgrade = () => {
      checkOut(latestCommit)
      return shop.runOrThrow('upgrade', '--close')
    }

    // The changelog names this extra step. The release would take the newer files in `dist` for its own output.
    const deleteBuild = `rm -rf ${shop.repoDirectory}/apps/*/dist ${shop.repoDirectory}/packages/*/dist`
    const rollBack = () =>
      shop.runDocCommands('docs/operations/upgrade.md', 'restore the backup that you made', {
        COMMIT: 'b636a80',
        'restore before.copy': `restore before.copy --next-number ${Math.max(...clients.numbers) + 1}`,
        'git checkout': `${deleteBuild}\ngit -C ${shop.repoDirectory} checkout`,
      })

    await backUpAndRestore({
      backUp: () => shop.runOrThrow('backup', 'before.copy'),
      afterBackup: upgrade,
      restore: rollBack,
    })

    const response = await shop.request('POST', '/orders', { name: 'Tux', quantity: 1 }, { authorization: 'none' })
    t.equal(response.status, 401, 'orders still require a token')
  })

  await testMonth('2027-02-15', 'the shop gets its own user, and root upgrades it', async t => {
    await shop.runOrThrow('down')
    chownToNobody()
    shop.commandPrefix = runAsNobodyPrefix
    await shop.up()
    await clients.waitForOrders()

    checkOut(latestCommit)
    await runAsRoot('upgrade', '--close')
    const { pid } = JSON.parse((await shop.run('status', '--json')).stdout)
    t.equal(statSync(`/proc/${pid}`).uid, statSync(shop.directory).uid, 'the shop keeps its user')
    clients.usesNewFeatures = true

    await runAsRoot('backup', 'nightly.copy')
    await shop.runOrThrow('backup', 'nightly.copy')
  })

  await testMonth('2027-03-15', 'the shop moves to another directory', async () => {
    const newDirectory = join(shop.directory, 'moved')
    await shop.runDocCommands('docs/operations/move-and-archive.md', '## Move a shop', {
      '/mnt/new/shop': newDirectory,
    })
    shop.dataDirectory = newDirectory
  })

  await testMonth('2027-04-15', 'a certificate is renewed, and its key arrives later', async t => {
    await assertNoRetries(t, async () => {
      copyFileSync(renewedCertificate.cert, liveCertificate.cert)
      await waitFor('the metric', async () =>
        /^bazaar_certificate_unusable\S* 1$/m.test((await shop.request('GET', '/metrics')).text),
      )
      assertShape(t, await shop.run('status'), { stdout: /is not the key of/ })

      copyFileSync(renewedCertificate.key, liveCertificate.key)
      await waitFor('the log', () =>
        shop.readLog('frontend-1').includes('now serves the certificate for CN=renewed.example'),
      )
      await shop.runOrThrow('restart')
    })
  })

  const skewAndCorrectClock = async (today: string) => {
    shop.setClock('2028-09-01T12:00Z')
    await clients.waitForOrders()

    shop.setClock(`${today}T13:00Z`)
    await clients.waitForOrders()
    await shop.runOrThrow('clock', '--today', today)
  }

  await testMonth('2027-05-15', 'the clock jumps a year ahead and is corrected', () =>
    skewAndCorrectClock('2027-05-15'),
  )
  await testMonth('2027-06-15', 'the time zone changes', () => shop.runOrThrow('clock', '--time-zone', 'Europe/Berlin'))

  await testMonth('2027-07-15', 'root moves the orders into PostgreSQL', async () => {
    await shop.runOrThrow('down')
    await shop.up('--port', '0')
    await runAsRoot('backup', 'last.copy')
    await shop.runOrThrow('down')

    shop.dataDirectory = join(shop.directory, 'with-database')
    shop.environment.BAZAAR_DATABASE = database.url
    await runAsRoot('restore', 'last.copy')
    await shop.up()
  })

  for (const [date, isStopped] of [
    ['2027-08-15', true],
    ['2027-09-15', false],
  ] as const) {
    await testMonth(date, `a dump is restored while the shop is ${isStopped ? 'stopped' : 'running'}`, async () => {
      const dump = join(shop.directory, 'shop.sql')
      const runPostgresTool = (program: string, ...args: string[]) =>
        execFileSync(join(findPostgresBinDirectory() ?? '', program), args, { stdio: 'ignore' })

      const restore = async () => {
        if (isStopped) await shop.runOrThrow('down')
        database.sql('CREATE DATABASE dumped', 'postgres')
        runPostgresTool('psql', '-f', dump, database.url.replace(/shop$/, 'dumped'))
        database.sql('DROP DATABASE shop WITH (FORCE)', 'postgres')
        database.sql('ALTER DATABASE dumped RENAME TO shop', 'postgres')
        if (isStopped) await shop.up()
      }

      await backUpAndRestore({ backUp: () => runPostgresTool('pg_dump', '-f', dump, database.url), restore })
    })
  }

  await testMonth('2027-10-15', 'the leader and the database are killed, and the clock jumps again', async () => {
    await shop.runOrThrow('kill', 'leader')
    await clients.waitForOrders()

    database.kill()
    await waitFor('PostgreSQL to restart', () =>
      Promise.try(() => database.start()).then(
        () => true,
        () => false,
      ),
    )

    await skewAndCorrectClock('2027-10-15')
  })

  await testMonth('2027-11-15', 'root moves the orders back into files', async () => {
    await shop.runOrThrow('down')
    await shop.up('--port', '0')
    await shop.runOrThrow('backup', 'last.copy')
    await shop.runOrThrow('down')

    shop.dataDirectory = join(shop.directory, 'in-files')
    shop.environment.BAZAAR_DATABASE = ''
    await runAsRoot('restore', 'last.copy')
    await shop.up()
  })

  await testMonth('2027-12-15', 'a price changes', () => shop.request('PUT', '/products/Tux', { price: 19.99 }))
  await clients.stop()

  await t.test('the orders, sales, and stock of the year are correct', t =>
    assertShopMatchesClients(t, shop, clients, { afterOrder: 0, from: '2027-01-01', to: '2027-12-15' }),
  )

  const lastOrderOfYear = Math.max(...clients.numbers)
  shop.setClock('2028-01-01T12:00Z')
  clients.start()

  await testMonth('2028-01-10', "last year's orders are archived", async t => {
    const replacements = { '2026-01-01': '2028-01-01' }
    const output = await shop.runDocCommands(
      'docs/operations/move-and-archive.md',
      '## Archive old orders',
      replacements,
    )
    t.match(output, /orders archived: \d{4}/)
  })
  await clients.stop()

  await t.test('the orders, sales, and stock of the new year are correct', t =>
    assertShopMatchesClients(t, shop, clients, { afterOrder: lastOrderOfYear, from: '2028-01-01', to: '2028-01-10' }),
  )

  const lostCount = clients.numbers.size - clients.confirmedOrders.size
  t.comment(`${clients.numbers.size} orders, ${lostCount} of them placed after a backup that was later restored`)
})

/** Compares the stock, and the orders and sales of a period, with what the shop confirmed to the clients. */
async function assertShopMatchesClients(
  t: Test,
  shop: FakeClockShop,
  clients: Clients,
  { afterOrder, from, to }: { afterOrder: number; from: string; to: string },
): Promise<void> {
  const allOrders = [...clients.confirmedOrders.values()].sort((a, b) => a.number - b.number)
  const expectedOrders = allOrders.filter(({ number }) => number > afterOrder)

  const storedOrders = await fetchOrders(shop, afterOrder)
  const mismatches = expectedOrders.filter((order, index) => !isDeepStrictEqual(order, storedOrders[index]))
  t.equal(storedOrders.length, expectedOrders.length, `the shop has ${expectedOrders.length} orders`)
  t.strictSame(mismatches.slice(0, 3), [], 'every order matches its last response')

  const sales = await shop.request('GET', `/sales?from=${from}&to=${to}`)
  const chargedCents = sum(expectedOrders.map(({ total }) => toCents(total)))
  const refundedCents = sum(expectedOrders.map(({ refunded }) => toCents(refunded)))
  t.equal(toCents(sales.charged), chargedCents, `charged: ${sales.charged}`)
  t.equal(toCents(sales.refunded), refundedCents, `refunded: ${sales.refunded}`)

  const allLines = allOrders.flatMap(({ lines }) => lines)
  for (const name of productNames) {
    const unitsSold = sum(allLines.filter(line => line.name === name).map(line => line.quantity - line.returned))
    const { data: product } = await shop.request('GET', `/products/${name}`)
    t.equal(product.quantity, initialStock - unitsSold, `the stock of ${name}`)
  }
}

async function fetchOrders(shop: FakeClockShop, afterOrder: number): Promise<OrderSummary[]> {
  const orders: OrderSummary[] = []
  let cursor: number | null = afterOrder

  while (cursor !== null) {
    const page = await shop.request('GET', `/orders?after=${cursor}&limit=1000`)
    orders.push(...page.data.map(summarizeOrder))
    cursor = page.next
  }

  return orders
}
