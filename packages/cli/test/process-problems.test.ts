import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bazaarCommand, type ProcessStatus, type SupervisorStatus } from '@bazaar/cluster'
import t from 'tap'
import { formatSupervisorStatus } from '../src/commands/status.ts'
import { waitForFrontend } from '../src/shop/process-problems.ts'
import { withShopConnection } from '../src/shop/shop-connection.ts'
import { startFakeShop } from './fake-shop.ts'

const createStatus = (...processes: Partial<ProcessStatus>[]) =>
  ({ url: 'http://127.0.0.1', data: '/d', leader: null, processes }) as SupervisorStatus
const withFrontend = (state: ProcessStatus['state'], trouble: string | null = null) =>
  createStatus({ name: 'frontend-1', state, trouble })
const listProblems = (status: SupervisorStatus) => formatSupervisorStatus(status).split('\n\n')[0]?.split('\n').slice(1)

t.test('status names each process that is down, paused, or crashing, with the command that helps', async t => {
  const status = createStatus(
    { name: 'order-1', state: 'up' },
    { name: 'order-2', state: 'starting' },
    { name: 'order-3', state: 'down', trouble: 'its log is lost' },
    { name: 'catalog-1', state: 'paused' },
    { name: 'catalog-2', state: 'down', trouble: 'keeps crashing (3 times so far)' },
    { name: 'frontend-1', state: 'down' },
  )

  t.strictSame(listProblems(status), [
    'order-3: its log is lost',
    `catalog-1 is paused; resume it with: ${bazaarCommand} resume catalog-1 --data /d`,
    `catalog-2 keeps crashing (3 times so far); view its log with: ${bazaarCommand} logs catalog-2 --data /d`,
    `frontend-1 is down; start it with: ${bazaarCommand} start frontend-1 --data /d`,
  ])
})

t.test("status doesn't advise starting the processes of an unreachable node", async t => {
  const status = createStatus({ name: 'order-2', state: 'down', machine: 'b' })
  const machines = [{ name: 'b', trouble: 'is not responding' }]
  t.strictSame(listProblems({ ...status, machines }), ['node b is not responding'])
})

t.test("status still names the local processes of a node that the others can't reach", async t => {
  const status = createStatus({ name: 'catalog-1', state: 'down', machine: 'a' })
  const machines = [{ name: 'a', trouble: 'is unreachable from node b' }]

  t.strictSame(listProblems({ ...status, machine: 'a', machines }), [
    `catalog-1 is down; start it with: ${bazaarCommand} start catalog-1 --data /d`,
    'node a is unreachable from node b',
  ])
})

t.test("status says on which node a crashing process's log is", async t => {
  const crashing = { state: 'down', trouble: 'keeps crashing' } as const
  const status = createStatus(
    { name: 'order-1', machine: 'a', ...crashing },
    { name: 'order-2', machine: 'b', ...crashing },
  )
  const machines = ['a', 'b'].map(name => ({ name, trouble: null }))

  t.strictSame(listProblems({ ...status, machine: 'a', machines }), [
    `order-1 keeps crashing; view its log with: ${bazaarCommand} logs order-1 --data /d`,
    'order-2 keeps crashing; view its log on node b with: bazaar logs order-2',
  ])
})

t.test('a command waits for a frontend that restarts, even with the whole shop', async t => {
  const starting = withFrontend('starting')
  const answers = [withFrontend('down'), null, withFrontend('down'), starting]
  const status = async () => answers.shift() ?? Promise.reject(new Error("the shop isn't running"))

  t.equal(await waitForFrontend({ status }, 60_000), starting)
})

t.test('a command names a frontend that stays stopped', async t => {
  const wait = (status: SupervisorStatus) => waitForFrontend({ status: async () => status }, 1)

  await t.rejects(wait(withFrontend('down')), { message: /^frontend-1 is down; start it with: / })
  await t.rejects(wait(withFrontend('paused')), { message: /^frontend-1 is paused; resume it with: / })
  await t.resolves(wait(withFrontend('up', 'keeps crashing')))
})

t.test('a frontend that has crashed before may be slow to start, unless it crashes again', async t => {
  const wait = (crashCount: number) => {
    const answers = [withFrontend('starting', 'keeps crashing (3 times)')]
    const status = async () => answers.shift() ?? withFrontend('starting', `keeps crashing (${crashCount} times)`)
    return waitForFrontend({ status }, 1)
  }

  await t.resolves(wait(3))
  await t.rejects(wait(4), { message: /^frontend-1 keeps crashing \(4 times\); / })
})

t.test('commands ask for the frontend before they send it a request', async t => {
  const states: ProcessStatus['state'][] = []
  const shop = await startFakeShop(t, {
    'GET /status': () => ({ ...withFrontend(states.shift() ?? 'up'), url: shop.url, data: shop.data }),
  })

  states.push('down')
  await withShopConnection(shop.data, async ({ status }) => void t.hasStrict(status.processes, [{ state: 'up' }]))
})

t.test("a command doesn't replace a token file that is being copied", async t => {
  const { data } = await startFakeShop(t)
  const tokenPath = join(data, 'admin-token')
  process.env.ADMIN_TOKEN = ''
  writeFileSync(tokenPath, '')

  const renewCommand = `${bazaarCommand} token renew admin --data ${data}`
  const message = `${tokenPath} is empty; put the owner's token in it, or run: ${renewCommand}`
  t.equal(await withShopConnection(data, async () => {}).catch(error => error.message), message)
  t.equal(readFileSync(tokenPath, 'utf8'), '')
})
