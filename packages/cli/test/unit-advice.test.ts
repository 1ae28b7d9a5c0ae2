// What the commands advise for a shop that systemd units run.
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { dirname, join } from 'node:path'
import t from 'tap'
import { mockModule } from '../../../test/support/mock-module.ts'
import { mockSystemctl } from '../../../test/support/mock-systemctl.ts'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'

const processNames = ['order-1', 'catalog-1', 'frontend-1']
await mockModule(import.meta.resolve('../../cluster/src/systemd/unit-files.ts'), {
  readDeployedUnits: () => ({ url: 'http://127.0.0.1:80', processNames, replicaCount: 1, usesDatabase: false }),
  readServiceUnit: () => ({ path: '', text: '' }),
})
const { TestRestore } = await import('./restore-fixture.ts')
const { runCommand } = await import('@bazaar/terminal')
const { serviceCommand } = await import('../src/commands/service.ts')
const { assertNoUnits } = await import('../src/systemd/unit-guard.ts')

const stopCommand = "sudo systemctl stop bazaar.target 'bazaar-*'"

function createRestore(files: Record<string, string>) {
  const restore = new TestRestore()
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(restore.data, path)), { recursive: true })
    writeFileSync(join(restore.data, path), text)
  }
  return restore
}

t.test('a refusal offers to remove the units only while all of them are stopped', async t => {
  const systemctl = mockSystemctl(t)
  const data = createTempDirectory()
  const readLastLine = () => assertNoUnits(data, 'down').catch(error => error.message.split('\n').at(-1))
  const harmlessLine = 'for another shop, pass --data'

  systemctl.setProperties('bazaar-order-1', { ActiveState: 'failed' })
  t.equal(
    await readLastLine(),
    'if you no longer need these stopped units, remove them with: sudo systemctl disable --now bazaar.target && ' +
      'sudo rm -f /etc/systemd/system/bazaar.target /etc/systemd/system/bazaar-order-*.service ' +
      '/etc/systemd/system/bazaar-catalog-*.service /etc/systemd/system/bazaar-frontend-*.service ' +
      '/etc/systemd/system/bazaar-frontend-1.socket && sudo systemctl daemon-reload',
  )

  for (const ActiveState of ['active', 'activating', 'deactivating']) {
    systemctl.setProperties('bazaar-frontend-1', { ActiveState })
    t.equal(await readLastLine(), harmlessLine, ActiveState)
  }

  systemctl.failWith('Failed to connect to bus')
  const server = createServer()
  await once(server.listen(join(data, 'catalog-1.sock')), 'listening')
  t.teardown(() => server.close())
  t.equal(await readLastLine(), harmlessLine, 'without systemd, a listening process counts as running')
})

t.test('service uninstall says how to stop the units', async t => {
  mockSystemctl(t).setProperties('bazaar-order-1', { ActiveState: 'active' })
  const data = createTempDirectory()

  await t.rejects(runCommand(serviceCommand, ['uninstall', '--data', data]), {
    message: `systemd units run the shop in ${data}; it has no other service; stop it with: ${stopCommand}\n`,
  })
})

t.test(
  'after every log is lost, restore sets the remains aside, and creates as many replicas as there are units',
  async t => {
    mockSystemctl(t)
    const restore = createRestore({ '.started': '', 'order-1/log.jsonl': '', 'order-1/log.ring': 'newest orders' })
    mkdirSync(join(restore.data, 'catalog-1'))
    const listDirectories = () => readdirSync(restore.data).filter(name => /^(order|catalog|replaced)-/.test(name))

    await t.rejects(restore.runFrom(join(restore.root, 'missing')))
    t.strictSame(listDirectories(), ['catalog-1', 'order-1'], 'a backup that is unusable changes nothing')

    t.equal(await restore.run(), 0)
    const lostShop = /remains of the lost shop are in (\S+)\n/.exec(restore.output)?.[1] ?? ''
    t.strictSame(listDirectories().slice(0, -1), ['order-1'])
    t.strictSame(readdirSync(lostShop), ['catalog-1', 'order-1'])
    t.equal(readFileSync(join(lostShop, 'order-1/log.ring'), 'utf8'), 'newest orders')
    t.match(restore.read('order-1/log.jsonl'), '"Tux"')
  },
)

t.test('restore replaces neither a running shop, nor one that has a log', async t => {
  const systemctl = mockSystemctl(t)
  const intact = createRestore({ '.started': '', 'order-1/log.jsonl': 'orders', 'catalog-1/catalog.json': '' })
  await t.rejects(intact.run(), { message: /to replace it, add --replace/ })

  systemctl.setProperties('bazaar-order-1', { ActiveState: 'active' })
  const running = createRestore({ '.started': '', 'order-1/state.json': '' })
  await t.rejects(running.run(), { message: /to replace it, add --replace/ })
})

t.test('--replace stops the units only for a usable backup, and starts them again even after a failure', async t => {
  const systemctl = mockSystemctl(t)
  systemctl.setProperties('bazaar-order-1', { ActiveState: 'active' })
  const restore = createRestore({ 'order-1/log.jsonl': 'orders' })
  const restart = ['stop bazaar.target bazaar-*', 'start bazaar.target']

  await t.rejects(restore.runFrom(join(restore.data, 'order-1/log.jsonl'), '--replace'), /not a Bazaar backup/)
  t.strictSame(systemctl.readCalls(), [])

  restore.recover = () => 1
  await t.rejects(restore.run('--replace'), /nothing was restored/)
  t.strictSame(systemctl.readCalls(), restart)

  restore.recover = () => 0
  t.equal(await restore.run('--replace'), 0)
  t.strictSame(systemctl.readCalls(), [...restart, ...restart])
  t.notOk(readdirSync(restore.data).includes('order-2'), 'there is still one replica')
})
