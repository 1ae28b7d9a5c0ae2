import { join } from 'node:path'
import t, { type Test } from 'tap'
import { buildBaseImage } from '../support/deploy/base-image.ts'
import { mockAwsUrl } from '../support/deploy/mock-aws-config.ts'
import {
  createInstanceDirectory,
  getInstanceSkipReason,
  MockEc2Instance,
  signalUrl,
} from '../support/deploy/mock-ec2-instance.ts'
import { TestRepository } from '../support/deploy/repository.ts'
import { checkOutApp, extractUserData, getCdkSkipReason, synthesizeTemplate } from '../support/deploy/template.ts'
import { latestRelease, releases } from '../support/releases.ts'
import { skipUnlessSoak } from '../support/soak.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { waitFor } from '../support/wait.ts'

const skip = skipUnlessSoak || (getInstanceSkipReason() ?? getCdkSkipReason() ?? false)

// Moves one instance between the latest release's user data and today's.
t.test('upgrading an EC2 instance from the latest release', { skip }, async t => {
  const imageDirectory = createInstanceDirectory()
  const image = await buildBaseImage(imageDirectory, [latestRelease])
  const directory = createTempDirectory({ parent: imageDirectory, prefix: 'upgrade-' })
  const repository = new TestRepository(join(directory, 'repository'))
  const instance = new MockEc2Instance(directory, image, repository.directory, {})
  t.teardown(() => instance.destroy())
  await repository.create()
  await instance.create()

  const newCommit = await repository.head()
  await repository.checkOut(latestRelease)
  const latestCommit = await repository.head()

  const getUserData = async (commit: string, appDirectory?: string) => {
    const context = { repository: 'file:///srv/bazaar', commit, registry: mockAwsUrl, backups: 'on' }
    const template = await synthesizeTemplate(context, join(directory, 'cdk.out'), appDirectory)
    return extractUserData(template, signalUrl + commit)
  }
  const oldUserData = await getUserData(latestCommit, await checkOutApp(latestCommit, createTempDirectory()))

  const request = async (path: string, ...args: string[]) => {
    const curl = ['curl', '-sS', '--fail-with-body', '--max-time', '120']
    return JSON.parse(await instance.execInNetwork(...curl, ...args, `http://127.0.0.1${path}`)).data
  }

  const readOrder = (number: number) => request(`/orders/${number}`)
  const placedOrders: { number: number }[] = []
  const isLogFormatUnlocked = async () => !(await instance.exec('ls', '/var/lib/bazaar')).includes('keep-format')

  /** Checks that the boot succeeds, and that the commit then runs, has every earlier order, and takes a new one. */
  const checkBoot = async (t: Test, userData: string, commit: string) => {
    await instance.stop()
    t.hasStrict(await instance.boot(userData), { Status: 'SUCCESS', Reason: `commit ${commit} is taking orders` })
    t.match(await instance.exec('systemctl', 'show', '--property=ExecStart', 'bazaar-order-1'), `/builds/${commit}/`)
    await waitFor('the log format is unlocked', isLogFormatUnlocked)

    for (const order of placedOrders) t.strictSame(await readOrder(order.number), order)
    const { number } = await request('/orders', '-d', JSON.stringify({ name: 'Whale', quantity: 2 }))
    t.equal(number, placedOrders.length + 1)
    placedOrders.push(await readOrder(number))
  }

  const step = (title: string, scenario: (t: Test) => Promise<void>) =>
    t.test(title, t.passing() ? {} : { skip: 'an earlier step failed' }, scenario)

  await step("the latest release's user data sets up the instance", t => checkBoot(t, oldUserData, latestCommit))

  await step("today's user data takes it over", async t => checkBoot(t, await getUserData(newCommit), newCommit))

  await step('a rollback to the older user data keeps the orders, and needs no repository', async t => {
    await repository.whileUnreachable(() => checkBoot(t, oldUserData, latestCommit))

    const token = (await instance.exec('cat', '/var/lib/bazaar/admin-token')).trim()
    const { destinations } = await request('/backups', '-H', `authorization: Bearer ${token}`)
    t.strictSame(destinations, [], "the older release doesn't try the stack's bucket")
    const getTimerState = () =>
      instance.exec('systemctl', 'show', '--value', '-p', 'ActiveState', 'bazaar-health.timer')
    await waitFor('the reports have ended', async () => (await getTimerState()) === 'inactive\n')

    await checkBoot(t, await getUserData(newCommit), newCommit)
  })

  await step('killing the leader under steady orders fails no request', async t => {
    const token = (await instance.exec('cat', '/var/lib/bazaar/admin-token')).trim()
    await request('/products/Tux/stock', '-H', `authorization: Bearer ${token}`, '-d', '{"quantity":99999}')

    let output = ''
    const kill = instance.exec('bazaar', 'kill', 'leader').catch(String)
    void kill.then(text => {
      output = text
    })
    for (let ordersAfterKill = 0; ordersAfterKill < 30; ordersAfterKill += output === '' ? 0 : 1) {
      const { number } = await request('/orders', '-d', '{"name":"Tux","quantity":1}')
      placedOrders.push(await readOrder(number))
    }
    t.match(output, /^order-\d killed\n$/)
  })

  await step("back on the latest release, the orders stay, and the command runs that release's CLI", async t => {
    await checkBoot(t, await getUserData(latestCommit), latestCommit)
    t.equal(await instance.exec('bazaar', '--version'), `${releases[0].version}\n`)
    await t.rejects(instance.exec('bazaar', 'up'), /sudo systemctl start bazaar\.target/)
  })
})
