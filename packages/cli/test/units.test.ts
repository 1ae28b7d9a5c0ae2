import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { deployCheckCommand } from '../src/commands/deploy.ts'
import { deployUnitsCommand } from '../src/systemd/units.ts'
import { runCommand } from '../src/terminal/index.ts'

t.test('the address of a database is in no unit, and orders are never left behind in the other place', async t => {
  const folder = t.testdir({ units: {}, data: { 'order-1': {} } })
  const [to = '', data = '', secrets = ''] = ['units', 'data', 'secrets'].map(name => join(folder, name))
  const printed = t.capture(console, 'log')

  const changed = async (...words: string[]) => {
    await runCommand(deployUnitsCommand, ['--to', to, '--data', data, '--secrets', secrets, ...words])
    return printed.args().flat()
  }

  const database = (password: string) => ['--database', `postgres://shop:${password}@db.example/shop`]
  await changed(...database('sesame'))
  t.notMatch(
    readdirSync(to)
      .map(name => readFileSync(join(to, name), 'utf8'))
      .join(),
    'sesame',
  )
  t.equal(statSync(secrets).mode & 0o777, 0o600)

  const replica = readFileSync(join(to, 'bazaar-order-1.service'), 'utf8')
  t.match(replica, '\nIPAddressDeny=169.254.169.254\n', 'a network, but not the credentials of the machine')
  t.notMatch(replica, 'PrivateNetwork')
  t.same(await changed(...database('sesame')), [])
  t.same(
    await changed(...database('other')),
    [1, 2, 3].map(id => `bazaar-order-${id}.service`),
  )

  writeFileSync(join(data, 'order-1/copy.jsonl'), '')
  await t.rejects(changed(), { reason: 'OTHER_STORAGE' })
  writeFileSync(join(data, 'order-1/log.jsonl'), '')
  await t.rejects(changed(...database('other')), { reason: 'OTHER_STORAGE' })
})

t.test('the machine waits longer for a long log, also for one that grows meanwhile', async t => {
  const data = t.testdir()
  const copy = join(data, 'order-1/copy.jsonl')
  mkdirSync(join(data, 'order-1'))
  writeFileSync(copy, '')

  const server = createServer((_request, response) => {
    truncateSync(copy, 300_000)
    response.writeHead(503).end('{}')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  t.intercept(process, 'env', { value: { ...process.env, BAZAAR_DATA: data } })

  const printed = t.capture(console, 'error')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  t.equal(await runCommand(deployCheckCommand, ['--url', url, '--wait', '100ms']), 1)

  process.exitCode = 0
  t.match(printed.args().join(), 'not ready after 0.4 s')
})
