import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import type { BackupStatus } from '@bazaar/contract'
import type { Test } from 'tap'
import type { BaseImage } from '../support/deploy/base-image.ts'
import { crashCaddy, followCaddyAdvice } from '../support/deploy/crash-caddy.ts'
import { DebianServer } from '../support/deploy/debian-server.ts'
import { TestRepository } from '../support/deploy/repository.ts'
import { extractCommands } from '../support/docs/markdown.ts'
import { liveKey, storeSettings } from '../support/store/store-setup.ts'
import { waitFor } from '../support/wait.ts'

const shopUrl = 'https://shop.example'
const caddyDropInPath = '/etc/systemd/system/caddy.service.d/bazaar.conf'
const otherSite = 'blog.example {\n\ttls internal\n\trespond "my blog"\n}'

const listCommands = (document: string) => extractCommands(document).map(({ line }) => line)
const guideCommands = listCommands('docs/operations/server.md')
  .slice(0, 3)
  .map(line => line.replace('REPOSITORY_URL', 'file:///srv/bazaar.git'))
const installPrerequisites = guideCommands[0] ?? ''
const installShop = guideCommands.at(-1) ?? ''

const backupDirectory = '/srv/100% "safe" $HOME'

export async function testOwnServer(t: Test, image: BaseImage, directory: string): Promise<void> {
  const repository = new TestRepository(join(directory, 'repository'))
  const server = new DebianServer(directory, image, repository.directory)
  t.teardown(() => server.destroy())

  /** The session of the owner's browser. */
  let token = ''
  const purchases: { sessionId: string; number: number }[] = []

  /** Each step builds on the ones before it. */
  const step = async (name: string, run: (t: Test) => Promise<void>) => {
    if (t.passing()) await t.test(name, run)
  }

  const bazaar = (commandLine: string) => server.runAsSeller('cd bazaar', commandLine)
  const reinstall = (options: string) => bazaar(`sudo ./bin/bazaar service install ${options}`)

  async function callApi(method: string, path: string, body?: object) {
    const { status, text, data } = await server.request(method, shopUrl + path, { token, ...(body && { body }) })
    if (status >= 300) throw new Error(`${method} ${path} failed with status ${status}: ${text}`)
    return data
  }

  /** Opens the link with which a command's output ends. Returns the status. */
  async function signIn(output: string): Promise<number> {
    const code = /^https:\/\/shop\.example\/shop#code=(\S+)$/.exec(output.trim().split('\n').at(-1) ?? '')?.[1]
    if (code === undefined) throw new Error(`the output doesn't end with a sign-in link:\n${output}`)

    const { status, data } = await server.request('POST', `${shopUrl}/sessions`, { body: { code, device: 'a phone' } })
    token = data?.token ?? token
    return status
  }

  async function getBuyerOrder(sessionId: string): Promise<{ state: string; number: number } | undefined> {
    return (await server.request('GET', `${shopUrl}/checkout/${sessionId}`)).data
  }

  /** Checks out and pays as a customer. Returns the URL to which Stripe sends them back. */
  async function buy(quantity: number): Promise<string> {
    const { data, text } = await server.request('POST', `${shopUrl}/checkout`, {
      body: { lines: [{ name: 'LP', quantity }] },
      headers: { 'idempotency-key': randomUUID() },
    })
    if (data === undefined) throw new Error(`the checkout failed: ${text}`)

    const { location } = await server.request('POST', `${server.providers.stripeUrl}/pay/${data.page}`)
    await waitFor('the payment', async () => (await getBuyerOrder(data.page))?.state === 'paid')
    purchases.push({ sessionId: data.page, number: data.number })

    return location
  }

  /** Waits for the backup that is running, or about to start. */
  function waitForBackup(source: 'admin' | 'option') {
    return waitFor('a backup', async () => {
      const { destinations }: BackupStatus = await callApi('GET', '/backups')
      const destination = destinations.find(candidate => candidate.source === source)
      if (destination?.lastError) throw new Error(JSON.stringify(destination.lastError))

      return destination?.isRunning === false && destination.lastSuccessAt !== null && destination
    })
  }

  async function checkCaddyRestarts(t: Test): Promise<void> {
    await crashCaddy(commandLine => server.runAsRoot(commandLine))
    const { status } = await waitFor('HTTPS', () => server.request('GET', `${shopUrl}/products`).catch(() => null))
    t.equal(status, 200)
  }

  await step("the guide's three commands give an empty shop on HTTPS, and a link that signs in once", async t => {
    await Promise.all([repository.create(), server.startProviders()])
    await server.create()
    const output = await server.runAsSeller(...guideCommands)

    t.equal(await signIn(output), 200)
    t.equal(await signIn(output), 401)
    t.hasStrict(await server.request('GET', 'http://shop.example/shop'), { status: 308, location: `${shopUrl}/shop` })
    t.strictSame(await callApi('GET', '/products'), [])

    const order = { name: 'LP', quantity: 1 }
    t.equal((await server.request('POST', `${shopUrl}/orders`, { body: order })).status, 401)

    t.equal(await server.runAsRoot('find /home/alice -user root'), '')
    t.equal(await server.runAsRoot('stat -c "%U %a" /etc/bazaar.env'), 'root 600\n')
    t.notMatch(await server.runAsRoot('journalctl --no-pager'), '#code=')
  })

  await step('a killed Caddy is restarted', checkCaddyRestarts)

  await step('`status` says when Caddy is down, and how to start it', t =>
    followCaddyAdvice(
      t,
      commandLine => server.runAsRoot(commandLine),
      () => bazaar('./bin/bazaar status'),
    ),
  )

  await step("an upgrade adds Caddy's drop-in to a service that was installed without it", async t => {
    await server.runAsRoot(`rm ${caddyDropInPath} && systemctl daemon-reload`)

    t.match(await bazaar('sudo ./bin/bazaar upgrade'), `updated ${caddyDropInPath}`)
    await checkCaddyRestarts(t)
  })

  await step('with only the admin, the shop takes a paid order and backs up to a bucket every night', async t => {
    await callApi('PUT', '/products/LP', { price: 20, quantity: 10 })
    await callApi('PUT', '/store', { ...storeSettings, currency: 'EUR', key: liveKey })
    t.match(await buy(1), /^https:\/\/shop\.example\//)

    await callApi('PUT', '/backups/destination', { ...server.providers.bucket, prefix: 'shop' })
    const { nextAt, backups } = await waitForBackup('admin')
    t.equal(backups.length, 1)
    t.type(nextAt, 'string')
  })

  await step("installing again adds options, and keeps the products, the other options and Caddy's sites", async t => {
    await server.runAsRoot(`echo '${otherSite}' >>/etc/caddy/Caddyfile`)

    t.equal(await signIn(await reinstall(`--port 8081 --backup-to '../../..${backupDirectory}'`)), 200)
    t.hasStrict(await waitForBackup('option'), { location: backupDirectory })
    t.hasStrict(await callApi('GET', '/products'), [{ name: 'LP', quantity: 9 }])
    const blog = await waitFor('the other site', () => server.request('GET', 'https://blog.example/').catch(() => null))
    t.equal(blog.text, 'my blog')
    t.match(await server.runAsRoot('cat /etc/bazaar.env'), /^# Mocks\nBAZAAR_STRIPE_URL=http/)
  })

  await step('the service goes back to a time, and the printed command undoes that', async t => {
    const waitUntilSent = () =>
      waitFor('the changes to be sent', async () => {
        const { destinations }: BackupStatus = await callApi('GET', '/backups')
        return destinations.every(({ isRunning, lagSeconds }) => !isRunning && lagSeconds === 0)
      })
    const restore = async (commandLine: string, price: number) => {
      const output = await bazaar(commandLine)
      await signIn(await bazaar('sudo ./bin/bazaar login'))
      t.hasStrict(await callApi('GET', '/products/LP'), { price, quantity: 9 })
      await waitUntilSent()
      return output
    }

    const time = new Date().toISOString()
    await callApi('PUT', '/products/LP', { price: 2 })
    await callApi('POST', '/tokens', { name: 'noticed-at-once', may: ['orders'] })
    await waitUntilSent()

    const output = await restore(`sudo ./bin/bazaar restore '${backupDirectory}' --replace --until ${time}`, 20)
    await restore(/^ {2}(sudo .*)/m.exec(output)?.[1] ?? 'false', 2)
    await callApi('PUT', '/products/LP', { price: 20 })
  })

  await step('an installation that fails says why, and changes nothing', async t => {
    const readConfig = () => server.runAsRoot('cat /etc/bazaar.env /etc/systemd/system/bazaar.service /etc/caddy/*')
    const config = await readConfig()

    await t.rejects(reinstall('--products missing.csv'), /can't read --products \/home\/alice/)
    await t.rejects(reinstall('--domain blog.example'), /Caddy rejects .*ambiguous site definition/s)
    await t.rejects(reinstall('--products LICENSE'), /failed to start.*cannot read products/s)
    await t.rejects(bazaar('./bin/bazaar service install'), /requires root; use sudo/)

    t.equal(await readConfig(), config)
    t.hasStrict(await callApi('GET', '/products'), [{ name: 'LP' }])
  })

  await step("without --data, commands use the service's shop, and never advise starting a second one", async t => {
    t.match(await server.runAsSeller('bazaar/bin/bazaar status'), /using the shop of bazaar.service.*order-1/s)

    await bazaar('sudo ./bin/bazaar down')
    await t.rejects(bazaar('./bin/bazaar status'), /isn't running; start it with: sudo systemctl start bazaar/)
  })

  await step('after a power failure, the shop is back on HTTPS', async t => {
    await server.kill()
    await server.boot()

    t.equal(await signIn(await bazaar('sudo ./bin/bazaar login')), 200)
  })

  await step('--backup-to off ends the backups to the directory, which the shop would otherwise remember', async t => {
    await reinstall('--backup-to off')

    const { destinations } = await callApi('GET', '/backups')
    t.strictSame(
      destinations.map(({ source }) => source),
      ['admin'],
    )
  })

  await step('a new server restores every order from the bucket, even one paid after the last backup', async t => {
    const { backups } = await waitForBackup('admin')
    await buy(2)

    // The frontend notices a new record at once, but an order only with its next poll.
    await callApi('POST', '/tokens', { name: 'packer', may: ['orders'] })
    await waitFor('the changes to be sent', async () => (await waitForBackup('admin')).lagSeconds === 0)
    t.strictSame((await waitForBackup('admin')).backups, backups)

    await server.replace()
    await server.runAsRoot(installPrerequisites)

    // This provider only gives out a root login, and the owner's token was lost with the old server.
    const { endpoint, bucket, accessKeyId, secretAccessKey } = server.providers.bucket
    const restoreCommands = listCommands('docs/operations/restore.md')
    const restore = restoreCommands.find(line => /^sudo .* restore s3:/.test(line)) ?? 'false'
    const restoreOutput = await server.runInTerminal(
      ['cd bazaar', restore.replace('my-backups', bucket)],
      [
        ['Endpoint', endpoint],
        ['Access key ID', accessKeyId],
        ['Secret access key', secretAccessKey],
        ["Old owner's token", ''],
      ],
    )
    t.match(restoreOutput, 'restored 2 orders')

    // Another web server has to make way for Caddy.
    await server.runAsRoot('systemd-run --unit=web -p Type=exec --socket-property=ListenStream=80 sleep infinity')
    await t.rejects(bazaar(installShop), /port 80 is in use by \S+, but Caddy needs ports 80 and 443/)
    await server.runAsRoot('systemctl stop web.socket')

    t.ok(restoreCommands.includes(installShop))
    t.equal(await signIn(await bazaar(installShop)), 200)
    await callApi('PUT', '/store', { key: liveKey })
    await callApi('PUT', '/store', { oldIsGone: true })

    const [first, later] = purchases
    t.hasStrict(await callApi('GET', `/orders/${first?.number}`), { state: 'placed', total: 24.9 })
    t.hasStrict(await callApi('GET', `/orders/${later?.number}`), { state: 'placed', total: 44.9 })
    t.hasStrict(await callApi('GET', '/products/LP'), { quantity: 7 })
  })

  await step("removing the domain leaves Caddy's unit as it was packaged", async t => {
    const readDropIns = () => server.runAsRoot('systemctl show --value --property=DropInPaths caddy')
    t.match(await readDropIns(), caddyDropInPath)

    await reinstall("--domain ''")
    t.notMatch(await readDropIns(), caddyDropInPath)
  })

  await step('`service uninstall` prints the commands that remove the service and keep the data', async t => {
    const advice = await bazaar('./bin/bazaar service uninstall || true')
    await server.runAsRoot(/^ {2}sudo .*/m.exec(advice)?.[0] ?? 'false')

    const state = await server.runAsRoot('systemctl show --property=LoadState,ActiveState bazaar')
    t.equal(state, 'LoadState=not-found\nActiveState=inactive\n')
    t.match(await bazaar('ls data'), /^order-1$/m)
  })
}
