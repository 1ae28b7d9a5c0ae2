// `archive` and `restore --replace` on a shop that was started with `up`. test/deploy/ runs them under systemd.
import { appendFileSync, existsSync, readdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { FakeClock } from '../support/fake-clock.ts'
import { testReplacing } from '../support/scenarios/replacing.ts'
import { mountSmallDisk, withoutRoot } from '../support/small-disk.ts'
import { TestShop } from '../support/test-shop.ts'

const archive = (directory: string) => ['archive', '--since', '2020-01-01', directory]
const replace = () => ['restore', 'shop.copy', '--replace']
const placeOrder = (shop: TestShop) => shop.requestOrThrow('POST', '/orders', { name: 'Tux', quantity: 1 })
const listNumbers = async (shop: TestShop) => (await shop.requestOrThrow('GET', '/orders')).map(({ number }) => number)
const listSetAside = (shop: TestShop) => readdirSync(shop.dataDirectory).filter(name => name.startsWith('replaced-'))

/** Starts a shop that keeps its port when a command reopens it. */
async function upOnFixedPort(shop: TestShop): Promise<void> {
  await shop.up()
  await shop.runOrThrow('down')
  shop.environment.BAZAAR_PORT = new URL(shop.url).port
  await shop.up()
}

/** Returns a running shop with one order, which is also in `shop.copy`. */
async function createShop(t: Test, disk?: string): Promise<TestShop> {
  const shop = new TestShop(t, { environment: { BAZAAR_REPLICAS: '1' } })
  if (disk !== undefined) shop.dataDirectory = join(disk, 'data')

  await upOnFixedPort(shop)
  await placeOrder(shop)
  await shop.runOrThrow('backup', 'shop.copy')
  return shop
}

/** Runs a command that executes the code `fault` at its `step`th rename or removal of the marker, just before it. */
function runWithFault(shop: TestShop, args: string[], step: number, fault: string) {
  const module = join(shop.directory, 'fault.cjs')
  writeFileSync(
    module,
    `const fs = require('node:fs')
    let count = 0
    const wrap = (object, name, isStep = () => true) => {
      const original = object[name]
      object[name] = (...args) => {
        if (isStep(String(args[0])) && ++count === ${step}) { ${fault} }
        return original(...args)
      }
    }
    if (process.argv[2] === '${args[0]}') {
      wrap(fs, 'renameSync', path => !path.endsWith('.sock'))
      wrap(fs.promises, 'rename')
      wrap(fs, 'rmSync', path => path.endsWith('switching.json'))
      require('node:module').syncBuiltinESMExports()
    }`,
  )

  return shop.exec('env', `NODE_OPTIONS=--require ${module}`, join(shop.repoDirectory, 'bin/bazaar'), ...args)
}

/** Starts the shop as its owner would. Returns whether that took `restore --finish`. */
async function startAfterFault(shop: TestShop): Promise<boolean> {
  if (await shop.isReady()) return false

  const { status, stdout } = await shop.run('up', '-d')
  if (status === 0) return false

  const finishCommand = /finish it with: (.*)/.exec(stdout)?.[1]
  if (finishCommand === undefined) throw new Error(stdout)
  await shop.exec('sh', '-c', finishCommand)
  await shop.up()
  return true
}

t.test('two archives a year apart and two restores lose no order of a customer, and repeat no number', async t => {
  const shop = new TestShop(t, { args: ['--stock', '100000'], environment: { TZ: 'UTC' } })
  const clock = new FakeClock(shop)
  let year = 2026
  clock.set(`${year}-06-01T12:00Z`)
  await upOnFixedPort(shop)

  const outputs = await testReplacing(t, {
    async run(script) {
      const { status, stdout, stderr } = await shop.exec('sh', '-c', script)
      return { status, output: stdout + stderr }
    },
    command: join(shop.repoDirectory, 'bin/bazaar'),
    dataDirectory: shop.dataDirectory,
    url: shop.url,
    beginYear() {
      clock.set(`${++year}-06-01T12:00Z`)
      return `${year}-01-01`
    },
  })

  for (const output of outputs.slice(0, 2)) t.match(output, /^orders archived: [1-9]/m)
  for (const output of outputs.slice(2)) t.match(output, /the backup lacks [1-9]\d* of them/)
  t.equal(listSetAside(shop).length, 2, 'only the restores keep the old logs')
})

t.test('a shop in a terminal is left open, and the commands work once it is stopped', async t => {
  const shop = new TestShop(t, { args: ['--replicas', '1'] })
  await shop.upInForeground()
  await placeOrder(shop)
  await shop.runOrThrow('backup', 'shop.copy')

  for (const args of [archive('archive'), replace()]) {
    assertShape(t, await shop.run(...args), { status: 1, stderr: /can reopen a shop only .* nothing was changed/ })
  }
  await placeOrder(shop)
  await shop.cutPower()

  assertShape(t, await shop.run(...archive('data/order-1/archive')), {
    status: 2,
    stderr: /outside the data directory/,
  })
  const output = await shop.runOrThrow(...archive('archive'), '--next-number', '3')
  t.match(output, /^restored 2 orders.*^start the shop with: /ms)

  await shop.upInForeground()
  await placeOrder(shop)
  t.strictSame(await listNumbers(shop), [1, 2, 3])
})

t.test('a restore of the history before an archive skips the numbers that the archived shop issues next', async t => {
  const shop = await createShop(t)
  await shop.runOrThrow(...archive('archive'))
  t.hasStrict(await placeOrder(shop), { number: 101 })
  t.match(await shop.runOrThrow('restore', 'shop.copy', '--data', 'new-disk'), 'the next order gets number 1101,')
})

t.test("a restore of the history before an archive rejects the archived shop's event IDs", async t => {
  const shop = await createShop(t)
  await shop.runOrThrow(...archive('archive'))
  await placeOrder(shop)
  const { position } = (await shop.requestOrThrow('GET', '/events/orders?after=0')).at(-1)

  const restored = new TestShop(t, { environment: { BAZAAR_REPLICAS: '1' } })
  await restored.runOrThrow('restore', join(shop.directory, 'shop.copy'))
  await restored.up()
  await placeOrder(restored)
  const response = await restored.request('GET', `/events/orders?after=${position}`)
  assertShape(t, response, { status: 400, error: { message: /no longer exists/ } })
})

t.test('after a restore, a client that resumes without a token learns which products are archived', async t => {
  const shop = await createShop(t)
  await shop.runOrThrow(...replace())
  await shop.requestOrThrow('DELETE', '/products/Fox')
  await placeOrder(shop)

  // The restore has skipped this event ID.
  const { body } = await fetch(`${shop.url}/events?after=5000`)
  let text = ''
  for await (const chunk of body.pipeThrough(new TextDecoderStream())) {
    text += chunk
    if (text.includes('"name":"Tux"')) break
  }
  t.match(text, /data: \{"name":"Fox","index":\d+\}\n/)
})

t.test('an archive keeps the old logs if one that was set aside has an order that the shop lacks', async t => {
  const shop = await createShop(t)
  await placeOrder(shop)
  await shop.runOrThrow('down')
  const newerLog = readFileSync(join(shop.dataDirectory, 'order-1/log.jsonl'))
  await shop.runOrThrow(...replace())
  appendFileSync(join(shop.dataDirectory, 'order-1/log.jsonl.corrupt-2020'), newerLog)

  t.match(await shop.runOrThrow(...archive('archive')), 'the backup lacks 1 of them')
  t.equal(listSetAside(shop).length, 2)
})

t.test("the chain of commands in 1.12's guide still archives", async t => {
  const shop = await createShop(t)
  const chain = `mkdir -m 700 archive && bazaar down && bazaar up -d --port 0 && bazaar backup archive/all.copy \
    && bazaar down && mkdir archive/books && mv data/order-* data/catalog-* archive/books \
    && bazaar restore archive/all.copy --since 2020-01-01 && bazaar up -d`

  t.hasStrict(await shop.exec('sh', '-c', `PATH='${shop.repoDirectory}/bin':$PATH; ${chain}`), { status: 0 })
  t.strictSame(await listNumbers(shop), [1])
})

for (const [name, getArgs] of Object.entries({ archive, 'restore --replace': replace })) {
  t.test(`after ${name} is killed at any step, the shop opens whole, or names the command that finishes`, async t => {
    const shop = await createShop(t)
    const neededFinishing: boolean[] = []

    for (let step = 1; ; step++) {
      const fault = "fs.writeSync(2, 'killed'); process.kill(process.pid, 'SIGKILL')"
      const { stderr } = await runWithFault(shop, getArgs(`archive-${step}`), step, fault)
      if (!stderr.endsWith('killed')) break

      neededFinishing.push(await startAfterFault(shop))
      t.strictSame(await listNumbers(shop), [1], `step ${step}`)
    }

    // The catalog and the replica move out, the new replica moves in, and the marker is removed.
    t.equal(neededFinishing.filter(Boolean).length, 4)
    t.ok(await shop.isReady())
  })

  t.test(
    `${name} names the space that it lacks, and survives a disk that fills later`,
    { skip: withoutRoot },
    async t => {
      const disk = mountSmallDisk(t)
      const shop = await createShop(t, disk)
      const filler = join(disk, 'filler')

      const { bavail, bsize } = statfsSync(disk)
      writeFileSync(filler, Buffer.alloc(bavail * bsize - 2 ** 20))
      const shortage = /needs 4 MiB more free space .*"Add disk space" in \S+capacity\.md\n$/
      assertShape(t, await shop.run(...getArgs('archive')), { status: 1, stdout: /^$/, stderr: shortage })
      t.ok(await shop.isReady(), 'the shop was never closed')
      rmSync(filler)

      let failureCount = 0
      for (let status = 1; status !== 0; failureCount += status) {
        await shop.runOrThrow('down')
        const fault = `try { fs.writeFileSync('${filler}', Buffer.alloc(2 ** 24)) } catch {}`
        const step = failureCount + 1
        status = Math.min(1, (await runWithFault(shop, getArgs(`archive-${step}`), step, fault)).status)
        rmSync(filler)

        await startAfterFault(shop)
        t.strictSame([await listNumbers(shop), existsSync(join(shop.dataDirectory, 'restoring'))], [[1], false])
      }
      t.ok(failureCount > 0)
    },
  )
}

t.test('a command that is interrupted while the shop is closed opens it again', async t => {
  const shop = await createShop(t)
  const { status, stdout } = await runWithFault(shop, replace(), 1, "process.kill(process.pid, 'SIGHUP')")

  t.equal(status, 1)
  t.match(stdout, /^closing the shop\nopening the shop again\n/)
  t.strictSame([await listNumbers(shop), listSetAside(shop)], [[1], []])
})
