import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { clearTokenChanges, readTokenChanges, saveOrderAccessRequest } from '@bazaar/data-directory'
import t, { type Test } from 'tap'
import { tokenCommand } from '../src/commands/token.ts'
import { describeUnsharedOrderAccess } from '../src/startup/order-access.ts'
import { startFakeShop } from './fake-shop.ts'

const databaseFile = 'order-1/copy.jsonl'
const frontendSocket = 'frontend-1.sock'

/** Every wait times out at once. */
async function startShop(t: Test, ...files: string[]) {
  const { data, run } = await startFakeShop(t)
  for (const path of files.map(file => join(data, file))) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, '')
  }

  let elapsedMs = 0
  t.intercept(performance, 'now', { value: () => (elapsedMs += 60_000) })
  return { data, token: (...args: string[]) => run(tokenCommand, ...args) }
}

t.test("token remove fails, also when it's repeated, until a running shop has shared the removal", async t => {
  const { data, token } = await startShop(t, databaseFile, frontendSocket)
  await token('add', 'erp', '--may', 'read')

  for (const name of ['erp', 'ERP']) {
    await t.rejects(token('remove', name), { reason: 'NO_QUORUM', message: /other servers still accept it/ })
  }

  await clearTokenChanges(data, await readTokenChanges(data))
  await t.rejects(token('remove', 'erp'), { reason: 'TOKEN_NOT_FOUND', message: /may not know the newest tokens/ })
})

t.test('a stopped node warns that the others know nothing of a change', async t => {
  const { token } = await startShop(t, 'machine.json')
  const delay = 'this server will share the change when it starts, so keep its data directory'

  t.strictSame(
    [(await token('add', 'erp', '--may', 'read'))[1], (await token('renew', 'erp'))[1], await token('remove', 'erp')],
    [
      `bazaar: other servers don't know the new token yet; ${delay}`,
      `bazaar: other servers don't know the new token yet, and they still accept the old one; ${delay}`,
      [`bazaar: the token is removed here, but other servers still accept it; ${delay}`],
    ],
  )
})

t.test('a single server has nobody to share a change with', async t => {
  const { data, token } = await startShop(t, 'order-1/log.jsonl', frontendSocket)
  t.equal((await token('add', 'erp', '--may', 'read')).length, 1)
  t.strictSame(await token('remove', 'erp'), [])
  await t.rejects(token('remove', 'erp'), { reason: 'TOKEN_NOT_FOUND' })

  await saveOrderAccessRequest(data, { access: 'token', reason: 'changed' })
  t.equal(await describeUnsharedOrderAccess(data, true), null)
})

t.test("up warns while --orders isn't shared", async t => {
  const { data } = await startShop(t, databaseFile)
  t.equal(await describeUnsharedOrderAccess(data, true), null)

  await saveOrderAccessRequest(data, { access: 'token', reason: 'inherited' })
  t.equal(await describeUnsharedOrderAccess(data, true), null, 'there was no flag')

  await saveOrderAccessRequest(data, { access: 'token', reason: 'changed' })
  t.equal(
    await describeUnsharedOrderAccess(data, true),
    '--orders token applies only on this server until the shop can share it with the others',
  )
})
