import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import type { BaseImage } from '../support/deploy/base-image.ts'
import { crashCaddy, followCaddyAdvice } from '../support/deploy/crash-caddy.ts'
import { mockAwsUrl, privateRepositoryUrl, stackBucket } from '../support/deploy/mock-aws-config.ts'
import { MockEc2Instance, signalUrl } from '../support/deploy/mock-ec2-instance.ts'
import { TestRepository } from '../support/deploy/repository.ts'
import { extractUserData, signInCode, synthesizeTemplate } from '../support/deploy/template.ts'
import { repoRoot } from '../support/exec.ts'
import { S3Server } from '../support/s3-server.ts'
import { isSoak, skipUnlessSoak } from '../support/soak.ts'
import { waitFor } from '../support/wait.ts'
import { AwsWalkthrough, trialStack } from './aws-walkthrough.ts'
import { emptyBucket, InstanceBackups } from './instance-backups.ts'
import {
  testArchiving,
  testCommands,
  testCrashingReplicas,
  testHeldPort,
  testLostLog,
  testReplacingUnderSystemd,
  testStoppedShop,
} from './instance-commands.ts'

/** Speed goals. Only a soak checks them, because it runs this test by itself. */
const firstBootGoalMs = 90_000
const restartGoalMs = 3_000

const services = ['order-1', 'order-2', 'order-3', 'catalog-1', 'frontend-1']
const orderCount = isSoak ? 10_000 : 1_000

/** The limit for all processes together after that many orders. They typically use about 320 MiB. */
const maxMemoryMiB = 600

const port = 80
const httpUrl = `http://127.0.0.1:${port}`

/** For a .localhost name, Caddy issues the certificate itself instead of contacting a public authority. */
const domain = 'shop.localhost'

interface Order {
  number: number
  /** The course's names for `number`, which only the response to a new order includes. */
  order_number?: number
  transaction_number?: number
}

function readGuideCommands(heading: string): string {
  const guide = readFileSync(join(repoRoot, 'docs/operations/aws-shop.md'), 'utf8')
  return /```sh\n(.*?)```/s.exec(guide.split(`### ${heading}\n`)[1])[1]
}

export async function testEc2Instance(t: Test, image: BaseImage, directory: string): Promise<void> {
  const repository = new TestRepository(join(directory, 'repository'))
  const deployKeyFile = join(directory, 'deploy-key')
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', deployKeyFile])
  const secrets = { token: randomUUID(), owner: randomUUID(), 'deploy-key': readFileSync(deployKeyFile, 'utf8') }

  const instance = new MockEc2Instance(directory, image, repository.directory, secrets)
  t.teardown(() => instance.destroy())
  await repository.create()
  await instance.create()

  const firstCommit = await repository.head()
  const cdkOutput = join(directory, 'cdk.out')
  const https: Record<string, string> = image.hasCaddy ? { domain, orders: 'open' } : {}

  const s3 = await S3Server.start(instance.networkPrefix)
  t.teardown(() => s3.stop())

  const defaults = { repository: 'file:///srv/bazaar', registry: mockAwsUrl, adminToken: 'owner' }
  const getUserData = async (commit: string, context: Record<string, string> = {}) => {
    const template = await synthesizeTemplate({ ...defaults, commit, ...context }, cdkOutput)

    // Each deployment needs its own signal URL, because a success after a failure at the same URL counts as too late.
    const deployment = commit + (context.restoreFrom?.replace('s3://', '-') ?? '')
    const userData = extractUserData(template, signalUrl + deployment)
    return userData.replace(' AWS_ENDPOINT_URL=', ` AWS_ENDPOINT_URL_S3=${s3.endpoint}$&`)
  }

  const walkthrough = await AwsWalkthrough.start(t, instance, repository, {
    ...defaults,
    [`signIn:${trialStack}`]: signInCode,
  })

  /** Returns the settings for a private repository, whose key is in the named parameter. */
  const withKey = (repository: string, repositoryKey: keyof typeof secrets) => {
    return { ...https, repository, repositoryKey, instanceProfile: 'LabInstanceProfile' }
  }

  const findFilesContaining = (secret: string) => {
    const directories = '/var/log /run /etc /root /tmp /opt/bazaar /var/lib/cloud'
    return instance.exec('sh', '-c', `grep -rlF --exclude-dir=.pnpm -- '${secret}' ${directories} || true`)
  }

  // Both of these change when the shop switches to HTTPS.
  let shopUrl = httpUrl
  let tlsArgs: string[] = []

  const curl = (...args: string[]) => instance.execInNetwork('curl', '-sS', '--max-time', '120', ...tlsArgs, ...args)
  const get = async (path: string) => JSON.parse(await curl(shopUrl + path))
  const waitUntilReady = () =>
    waitFor('the shop is ready', async () => (await get('/ready').catch(() => null))?.status === 'ready')
  const getOrder = async (number: number): Promise<Order> => (await get(`/orders/${number}`)).data

  const placeOrder = async (): Promise<Order> => {
    const body = JSON.stringify({ name: 'Whale', quantity: 1 })
    const request = ['-H', 'content-type: application/json', '-d', body, `${shopUrl}/orders`]
    const response = JSON.parse(await curl('--fail-with-body', ...request))

    const { order_number, transaction_number, ...order } = response.data as Order
    return order
  }

  const signIn = async () =>
    JSON.parse(await curl('-d', JSON.stringify({ code: signInCode.code }), `${shopUrl}/sessions`))
  const usedLinkError = { error: { reason: 'UNAUTHORIZED' } }

  let sessionToken = ''
  const requestAsDeployer = async (path: string, ...args: string[]) =>
    JSON.parse(await curl('-H', `authorization: Bearer ${sessionToken}`, ...args, shopUrl + path))

  const backups = new InstanceBackups(instance, s3, async (path, ...args) =>
    JSON.parse(await curl('--fail-with-body', '-H', `authorization: Bearer ${secrets.owner}`, ...args, shopUrl + path)),
  )

  const placedOrders: Order[] = []
  const fetchPlacedOrders = () => Promise.all(placedOrders.map(({ number }) => getOrder(number)))

  const getUnitProperty = async (service: string, name: string): Promise<string> =>
    (await instance.exec('systemctl', 'show', '--value', `--property=${name}`, `bazaar-${service}`)).trim()

  const isLogFormatLocked = async () =>
    (await instance.exec('find', '/var/lib/bazaar', '-maxdepth', '1', '-name', 'keep-format')) !== ''
  const waitForLogFormatUnlock = () => waitFor('the log format is unlocked', async () => !(await isLogFormatLocked()))

  const successSignal = (commit: string) => ({ Status: 'SUCCESS', Reason: `commit ${commit} is taking orders` })
  const failureSignal = (reason: RegExp) => ({ Status: 'FAILURE', Reason: reason })

  /** Runs a subtest that builds on the ones before it. */
  const step = (title: string, scenario: (t: Test) => Promise<void>) =>
    t.test(title, t.passing() ? {} : { skip: 'an earlier step failed' }, scenario)

  /** The failing deployments run only in a soak, because they need four more boots and two more builds. */
  const soakStep: typeof step = (title, scenario) =>
    isSoak ? step(title, scenario) : t.test(title, { skip: skipUnlessSoak }, scenario)

  let firstUserData = ''
  await step("the guide's `cdk deploy` creates the stack", async t => {
    const template = await walkthrough.deploy(t)
    t.notMatch(JSON.stringify(template), signInCode.code)
    firstUserData = extractUserData(template, signalUrl + firstCommit)
  })

  await step('a new instance takes orders after its first boot, and signals success', async t => {
    const startedAt = performance.now()
    const signal = await instance.boot(firstUserData)
    const elapsedMs = performance.now() - startedAt

    t.hasStrict(signal, successSignal(firstCommit))
    t.comment(`first boot: ${(elapsedMs / 1000).toFixed(1)} s`)
    if (isSoak) t.ok(elapsedMs < firstBootGoalMs, `the first boot took ${elapsedMs} ms`)

    await walkthrough.order(t)
    placedOrders.push(await placeOrder())
  })

  await step("the guide's benchmark passes", t => walkthrough.benchmark(t))
  await step("in the guide's shell, the shop survives its leader with identical logs", t => walkthrough.killLeader(t))
  // The mock of AWS doesn't control the container, so the later steps still have their instance.
  await step("the guide's last steps delete the stack and then its volume", t => walkthrough.destroy(t))

  await step("the deployer's link signs in as the owner, once, and the instance never has its code", async t => {
    const responses = await Promise.all([signIn(), signIn()])
    assertShape(
      t,
      responses.filter(({ error }) => error),
      { length: 1, 0: usedLinkError },
    )

    sessionToken = responses.find(({ data }) => data).data.token
    t.hasStrict(await requestAsDeployer('/sessions'), { data: [{ name: null }] })
    t.notMatch(instance.console(), signInCode.code)
  })

  await step('every process runs unprivileged, and only the frontend may bind a low port', async t => {
    const noCapabilities = '0000000000000000'
    const netBindServiceCapability = '0000000000000400'

    for (const service of services) {
      t.equal(await getUnitProperty(service, 'ActiveState'), 'active', service)

      const status = await instance.exec('cat', `/proc/${await getUnitProperty(service, 'MainPID')}/status`)
      t.match(status, /^NoNewPrivs:\t1$/m, service)
      t.match(status, /^Seccomp:\t2$/m, service)
      t.notMatch(status, /^Uid:\t0\t/m, service)

      const capabilities = service === 'frontend-1' ? netBindServiceCapability : noCapabilities
      t.match(status, new RegExp(`^CapEff:\t${capabilities}$`, 'm'), service)
    }

    const exposure = await instance.exec('systemd-analyze', 'security', '--no-pager', 'bazaar-order-1')
    t.match(exposure, /Overall exposure level for bazaar-order-1.service: 0\.\d SAFE/)
    t.equal((await instance.exec('stat', '--format=%a %U', '/var/lib/bazaar/admin-token')).trim(), '600 bazaar')
  })

  await step(`the five processes use less than ${maxMemoryMiB} MiB together after ${orderCount} orders`, async t => {
    const token = (await instance.exec('cat', '/var/lib/bazaar/admin-token')).trim()
    const script = join(import.meta.dirname, '../support/deploy/place-orders.ts')
    const lastOrderNumber = await instance.execInNetwork(process.execPath, script, shopUrl, token, String(orderCount))
    const order = await placeOrder()
    t.equal(order.number, Number(lastOrderNumber) + 1)
    placedOrders.push(order)

    const sizesMiB = await Promise.all(services.map(measureMemoryMiB))
    const totalMiB = sizesMiB.reduce((sum, size) => sum + size, 0)
    t.comment(`memory: ${Math.round(totalMiB)} MiB (${sizesMiB.map(Math.round).join(' + ')})`)
    t.ok(totalMiB < maxMemoryMiB, `${totalMiB} MiB`)
  })

  /** Reads the proportional set size, which splits shared memory, such as Node's binary, among the processes. */
  async function measureMemoryMiB(service: string): Promise<number> {
    const pid = await getUnitProperty(service, 'MainPID')
    const rollup = await instance.exec('cat', `/proc/${pid}/smaps_rollup`)
    return Number(/^Pss:\s+(\d+) kB/m.exec(rollup)?.[1]) / 1024
  }

  await step('a killed process is restarted, and the shop keeps taking orders', async t => {
    const { leader } = (await get('/cluster')).data
    const killedPid = await getUnitProperty(leader, 'MainPID')
    t.equal(await instance.exec('bazaar', 'kill', 'leader'), `${leader} killed\n`)
    const killedAt = performance.now()

    placedOrders.push(await placeOrder())
    await waitFor('the process has restarted', async () => {
      const pid = await getUnitProperty(leader, 'MainPID')
      return pid !== killedPid && pid !== '0'
    })

    if (isSoak) t.ok(performance.now() - killedAt < restartGoalMs, 'it restarts within seconds')
    t.strictSame(await fetchPlacedOrders(), placedOrders)
  })

  await step('the check of a deployment gives up on crashing replicas only if they are the majority', async t => {
    await testCrashingReplicas(t, instance)
    t.strictSame(await fetchPlacedOrders(), placedOrders)
  })

  await step('every command works, or refuses with advice for the units', t => testCommands(t, instance))
  await step('the port stays open during a restart, and closes when the frontend is stopped', t =>
    testHeldPort(t, instance),
  )
  await step('a stopping shop answers its last requests, and then says how to start it', t =>
    testStoppedShop(t, instance),
  )
  await step('a shop that has lost every log stays closed until they are back, or its advice is followed', async t => {
    await testLostLog(t, instance)
    t.strictSame(await fetchPlacedOrders(), placedOrders)
  })

  await step("the guide's commands archive old orders twice, and keep both archives", async t => {
    await testArchiving(t, instance, readGuideCommands('Archive old orders'))

    // The first order may be from before the log had timestamps, and then counts as old.
    placedOrders.shift()
    t.strictSame(await fetchPlacedOrders(), placedOrders)
    t.equal(await instance.exec('find', '/var/lib/bazaar', '!', '-user', 'bazaar'), '')
  })

  await step('archiving and restoring reopen the units, and lose no order of a customer', async t => {
    const startCommand = 'systemctl start bazaar.target'
    await testReplacingUnderSystemd(t, instance, {
      dataDirectory: '/var/lib/bazaar',
      url: 'http://127.0.0.1',
      startCommand,
    })
    t.strictSame(await fetchPlacedOrders(), placedOrders)
  })

  await step('`bazaar service install` runs another shop under systemd, and returns once it is ready', async t => {
    const options = '--data "/srv/my shop" --port 8081 --user bazaar'

    t.match(await instance.exec('sh', '-c', `bazaar service install ${options}`), 'journalctl -u bazaar')
    t.strictSame(JSON.parse(await curl('http://127.0.0.1:8081/ready')), { status: 'ready' })
    t.match(await instance.exec('journalctl', '--no-pager', '-u', 'bazaar'), 'ready http://127.0.0.1:8081')

    const shop = { dataDirectory: '/srv/my shop', url: 'http://127.0.0.1:8081', startCommand: 'systemctl start bazaar' }
    await testReplacingUnderSystemd(t, instance, shop)

    await instance.exec('systemctl', 'disable', '--quiet', '--now', 'bazaar')
  })

  await step('an unreadable or damaged data volume is never formatted, so its orders survive', async t => {
    await instance.stop()
    const restoreDisk = await instance.disk.failReads()
    assertShape(
      t,
      await instance.boot(firstUserData),
      failureSignal(/^step known_volume failed: .*reading \/dev\/xvdf: Input\/output error.*not formatted/s),
    )

    await instance.stop()
    const wasWritten = await restoreDisk()
    t.notOk(wasWritten, 'nothing was written to the unreadable disk')

    instance.disk.corruptSuperblock()
    assertShape(
      t,
      await instance.boot(firstUserData),
      failureSignal(/^step known_volume failed: .*neither blank .* not formatted.*e2fsck -fy \/dev\/xvdf may/s),
    )

    // Repair the volume as the message suggests. The next step checks that all orders are still there.
    await instance.exec('sh', '-c', 'e2fsck -fy /dev/xvdf; test $? -le 1')
  })

  let secondCommit = ''
  await step(
    'deploying another commit to the same instance keeps every order, and turns on HTTPS and backups',
    async t => {
      secondCommit = await repository.appendAndCommit('README.md', '\n')
      const userData = await getUserData(secondCommit, { ...withKey(privateRepositoryUrl, 'token'), backups: 'on' })

      // The timer has to find the domain, and to trust Caddy's own certificate authority.
      await instance.exec(
        'sh',
        '-c',
        String.raw`echo '127.0.0.1 ${domain}' >>/etc/hosts
      printf '[Service]\nEnvironment=NODE_EXTRA_CA_CERTS=/etc/authority.crt\n' |
        install -D -m 644 /dev/stdin /etc/systemd/system/bazaar-health.service.d/authority.conf`,
      )

      await instance.stop()
      t.hasStrict(await instance.boot(userData), successSignal(secondCommit))
      t.match(await getUnitProperty('order-1', 'ExecStart'), new RegExp(`/opt/bazaar/builds/${secondCommit}/`))
      t.equal(await findFilesContaining(secrets.token), '', 'no file contains the repository token')
      await waitForLogFormatUnlock()

      if (image.hasCaddy) {
        await switchToHttps()
        await checkPlainHttp(t)
        t.match(await getUnitProperty('frontend-1', 'Environment'), `BAZAAR_PUBLIC_URL=${shopUrl} `)
      } else {
        t.pass('HTTPS', { skip: 'needs a Caddy package' })
      }

      t.hasStrict(await signIn(), usedLinkError, 'the link stays used after the reboots')
      t.hasStrict(await requestAsDeployer('/sessions'), { data: [{ name: null }] }, 'the deployer stays signed in')
      t.strictSame(await fetchPlacedOrders(), placedOrders)
      placedOrders.push(await placeOrder())
    },
  )

  /** Sends all later requests over HTTPS, trusting Caddy's own certificate authority. */
  async function switchToHttps(): Promise<void> {
    const caFile = join(directory, 'authority.crt')
    const caFileOnInstance = '/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt'
    writeFileSync(caFile, await instance.exec('cat', caFileOnInstance))
    await instance.exec('install', '-m', '644', caFileOnInstance, '/etc/authority.crt')

    tlsArgs = ['--cacert', caFile, '--resolve', `${domain}:443:127.0.0.1`, '--resolve', `${domain}:80:127.0.0.1`]
    shopUrl = `https://${domain}`
    await waitFor('Caddy has issued a certificate', () => get('/ready').catch(() => false))
  }

  /** Checks that plain HTTP serves only the public routes, and redirects the others to HTTPS. */
  async function checkPlainHttp(t: Test): Promise<void> {
    const getStatusAndLocation = (url: string) =>
      curl('--output', '/dev/null', '--write-out', '%{http_code} %{redirect_url}', url)

    t.equal(await getStatusAndLocation(`http://${domain}/orders/1`), `308 ${shopUrl}/orders/1`)
    t.equal(await getStatusAndLocation(`${httpUrl}/orders/1`), `302 ${shopUrl}/orders/1`)
    t.equal(await getStatusAndLocation(`${httpUrl}/cluster`), '200 ')

    const bazaar = join(repoRoot, 'packages/cli/dist/main.js')
    const output = await instance.execInNetwork(process.execPath, bazaar, 'deploy', 'check', '--url', httpUrl)
    t.match(output, /^ready, with \d+ products$/m, '`deploy check` still works over plain HTTP')
  }

  await step('the shop backs up with its role, and the timer reports that', t => backups.testHealthyShop(t))
  await step('the reports turn bad while the shop is down or the bucket fails', t => backups.testFailures(t))

  await step("a killed Caddy is restarted, though its unit isn't enabled", async t => {
    if (!image.hasCaddy) return void t.pass('Caddy', { skip: 'needs a Caddy package' })

    await crashCaddy(commandLine => instance.exec('sh', '-c', commandLine))
    await waitUntilReady()
    placedOrders.push(await placeOrder())
    t.equal(
      (await instance.exec('systemctl', 'show', '--value', '--property=UnitFileState', 'caddy')).trim(),
      'disabled',
    )
  })

  await step('`status` says when Caddy is down, and how to start it', async t => {
    if (!image.hasCaddy) return void t.pass('Caddy', { skip: 'needs a Caddy package' })

    const runAsRoot = (commandLine: string) => instance.exec('sh', '-c', commandLine)
    await followCaddyAdvice(t, runAsRoot, () => runAsRoot('bazaar status'))
    await waitUntilReady()
  })

  await step('if the repository is unreachable, the deployment fails, and the previous commit sells', async t => {
    const userData = await getUserData(await repository.appendAndCommit('README.md', '\n'), https)

    await instance.stop()
    await repository.whileUnreachable(async () => {
      assertShape(
        t,
        await instance.boot(userData),
        failureSignal(/^step code failed: .*not appear to be a git repository/s),
      )
    })

    await waitUntilReady()
    t.strictSame(await fetchPlacedOrders(), placedOrders)
    placedOrders.push(await placeOrder())
  })

  await step('a bucket from the admin gets a backup, which restores as the guide describes', async t => {
    // The admin accepts this endpoint on a private network, because the frontend's unit names it.
    const bucket = JSON.stringify({ ...s3.settings, prefix: 'shop' })
    await waitFor('the bucket is saved', async () => {
      const { error } = await requestAsDeployer('/backups/destination', '-X', 'PUT', '-d', bucket)
      if (error !== undefined && error.reason !== 'UPGRADING') throw new Error(error.message)
      return error === undefined
    })
    const destination = await waitFor('the first backup has ended', async () => {
      const status = (await requestAsDeployer('/backups')).data.destinations.find(({ source }) => source === 'admin')
      return (status.lastSuccessAt ?? status.lastError) !== null && status
    })
    assertShape(t, destination, { lastError: null, backups: { length: 1 } })

    const commands = readGuideCommands('Restore from another provider')
    const variables = Object.entries(s3.env).map(([name, value]) => `${name}=${value}`)
    await instance.exec('rm', '/var/lib/bazaar/sessions.json')
    await instance.exec('env', ...variables, 'sh', '-ec', commands.replace('BUCKET/PREFIX', `${s3.bucket}/shop`))

    await waitUntilReady()
    t.strictSame(await fetchPlacedOrders(), placedOrders)
    t.hasStrict(await signIn(), usedLinkError, 'the link stays used after the restore')
    placedOrders.push(await placeOrder())
  })

  const getRestoreUserData = (bucket: string) =>
    getUserData(secondCommit, { ...https, backups: 'on', restoreFrom: `s3://${bucket}` })

  await step('after a lost volume, a restore from an empty bucket fails the installation', async t => {
    await backups.waitUntilCurrent()
    await instance.loseVolume()

    const command = `bazaar deploy restore s3://${emptyBucket} --region us-east-1 --stack Bazaar --commit ${secondCommit}`
    const reason = new RegExp(`^step backups failed: .*no nightly backups in s3://${emptyBucket}.*\n  ${command}$`, 's')
    assertShape(t, await instance.boot(await getRestoreUserData(emptyBucket)), failureSignal(reason))
    t.equal(await instance.exec('sh', '-c', 'findmnt --noheadings /var/lib/bazaar; pgrep -u bazaar || true'), '')
  })

  await step("a new volume gets every order from the stack's bucket, and is paused until it's confirmed", async t => {
    await instance.stop()
    t.hasStrict(await instance.boot(await getRestoreUserData(stackBucket)), successSignal(secondCommit))
    await waitUntilReady()
    t.strictSame(await fetchPlacedOrders(), placedOrders)
    await waitForLogFormatUnlock()
    t.equal(await instance.exec('find', '/var/lib/bazaar', '!', '-user', 'bazaar'), '')
    await backups.testPausedShop(t)
    placedOrders.push(await placeOrder())
  })

  await soakStep("a commit that starts but can't take orders leaves the log readable by the previous one", async t => {
    const bug = "if (process.argv.includes('check')) throw new Error('not taking orders')\n"
    const brokenCommit = await repository.appendAndCommit('packages/cli/src/main.ts', bug)
    const sshUrl = 'root@127.0.0.1:/srv/bazaar'
    const userData = await getUserData(brokenCommit, withKey(sshUrl, 'deploy-key'))

    const publicKey = readFileSync(`${deployKeyFile}.pub`, 'utf8').trim()
    await instance.exec('sh', '-c', `echo '${publicKey}' | install -D -m 600 /dev/stdin /root/.ssh/authorized_keys`)

    await instance.stop()
    assertShape(t, await instance.boot(userData), failureSignal(/^step opening failed: /))

    const privateKeyLine = secrets['deploy-key'].split('\n')[2] ?? ''
    t.equal(await findFilesContaining(privateKeyLine), '', 'no file contains the deploy key')
    t.ok(await isLogFormatLocked())
  })

  await soakStep('a failed build is reported with its output, and the previous commit keeps running', async t => {
    const brokenCommit = await repository.appendAndCommit('apps/order/src/main.ts', '\nconst = oops\n')

    await instance.stop()
    const signal = await instance.boot(await getUserData(brokenCommit, https))
    assertShape(t, signal, failureSignal(/^step build failed: /))
    t.match(signal.Reason, /ERROR.*apps\/order\/src\/main\.ts/s)

    t.strictSame(await fetchPlacedOrders(), placedOrders)
    placedOrders.push(await placeOrder())
  })

  await soakStep('a rollback reuses the old build, gets its port back, and keeps every order', async t => {
    await instance.stop()
    shopUrl = httpUrl
    t.hasStrict(await instance.boot(await getUserData(secondCommit)), successSignal(secondCommit))

    t.notMatch(instance.console(), /Lockfile is up to date/, "the dependencies aren't installed again")
    t.strictSame(await fetchPlacedOrders(), placedOrders)
    await waitForLogFormatUnlock()
  })

  await soakStep('a failed first deployment unmounts the volume, so that it can be detached', async t => {
    await instance.exec('sh', '-c', 'rm /opt/bazaar/builds/*/.succeeded')
    await repository.checkOut(secondCommit)
    const brokenCommit = await repository.appendAndCommit('infra/instance/build.sh', 'tidy() { false; }\n')

    await instance.stop()
    assertShape(t, await instance.boot(await getUserData(brokenCommit)), failureSignal(/^step tidy failed: /))
    t.equal(await instance.exec('sh', '-c', 'findmnt --noheadings /var/lib/bazaar || true'), '')
  })

  await step('all of the above fits in the memory of a t2.micro, without swap', async t => {
    if (instance.memoryLimit === null) t.pass('memory limit', { skip: 'needs the memory cgroup controller' })
    else t.equal(instance.memoryLimit.countOomKills(), 0, 'no process was killed for lack of memory')
  })
}
