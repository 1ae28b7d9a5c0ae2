import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { findPostgresBinDirectory } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { buildBaseImage } from '../support/deploy/base-image.ts'
import { mockAwsUrl } from '../support/deploy/mock-aws-config.ts'
import {
  createInstanceDirectory,
  getInstanceSkipReason,
  MockEc2Instance,
  signalUrl,
} from '../support/deploy/mock-ec2-instance.ts'
import { TestRepository } from '../support/deploy/repository.ts'
import { extractUserData, getCdkSkipReason, synthesizeTemplate } from '../support/deploy/template.ts'
import { waitFor } from '../support/wait.ts'

const customers = 4
const shop = 'http://127.0.0.1'

/** With characters that mean something to a shell or to systemd. */
const password = `${randomUUID()}$HOME"'\`/x`
const token = randomUUID()

const parameters = {
  '/bazaar/database': `postgres://shop:${password}@127.0.0.1/postgres`,
  '/bazaar/token': token,
}

const postgres = findPostgresBinDirectory()
const isWanted = process.env.BAZAAR_SOAK === '1'

const skip = isWanted
  ? (getInstanceSkipReason() ?? getCdkSkipReason() ?? (postgres === null && 'needs PostgreSQL'))
  : 'needs --soak'

t.test('a closed shop whose machine and disks are deleted while customers buy goes on selling', { skip }, async t => {
  const folder = createInstanceDirectory()
  const server = mkdtempSync('/tmp/bazaar-postgres-')
  t.teardown(() => {
    for (const path of [folder, server]) rmSync(path, { recursive: true, force: true })
  })

  const repository = new TestRepository(join(folder, 'repository'))
  const machine = new MockEc2Instance(folder, await buildBaseImage(folder), repository.directory, parameters)
  t.teardown(() => machine.destroy())
  await Promise.all([repository.create(), machine.create()])

  // The database is in the network of the cloud, which outlives the machine.
  const asPostgres = (program: string, ...words: string[]) =>
    machine.execInNetwork('runuser', '-u', 'postgres', '--', 'env', '-C', '/', join(postgres ?? '', program), ...words)
  writeFileSync(join(server, 'password'), password)
  execFileSync('chown', ['-R', 'postgres', server])

  const cluster = ['-D', join(server, 'data')]
  await asPostgres(
    'initdb',
    ...cluster,
    '-U',
    'shop',
    '-A',
    'scram-sha-256',
    '--pwfile',
    join(server, 'password'),
    '--no-sync',
  )

  await asPostgres(
    'pg_ctl',
    ...cluster,
    '-l',
    join(server, 'log'),
    '-o',
    "-c unix_socket_directories=''",
    '-w',
    'start',
  )

  t.teardown(() => asPostgres('pg_ctl', ...cluster, '-m', 'immediate', 'stop'))

  const commit = await repository.head()
  const secrets = { database: '/bazaar/database', adminToken: '/bazaar/token' }
  const settings = { orders: 'token', stock: '100000', timeZone: 'Europe/Berlin', ...secrets }
  const template = await synthesizeTemplate(
    { repository: 'file:///srv/bazaar', commit, registry: mockAwsUrl, ...settings },
    folder,
  )
  const userData = extractUserData(template, signalUrl)
  const sells = { Status: 'SUCCESS', Reason: `commit ${commit} sells` }
  t.match(await machine.boot(userData), sells)

  for (const [secret, file] of [
    [password.slice(0, 36), '/etc/bazaar-secrets 600 root'],
    [token, '/var/lib/bazaar/admin-token 600 bazaar'],
  ] as const) {
    const places = '/var/log /run /etc /root /tmp /opt/bazaar /var/lib/cloud /var/lib/bazaar'
    const files = await machine.exec('sh', '-c', `grep -rlF ${secret} ${places} | xargs stat --format='%n %a %U'`)
    t.equal(files.trim(), file)

    const shown = [machine.console(), JSON.stringify(template), await machine.exec('systemctl', 'show', 'bazaar-*')]
    t.notMatch(shown.join(), secret)
  }

  t.match(await machine.exec('systemctl', 'show', 'bazaar-order-1'), 'BAZAAR_TIME_ZONE=Europe/Berlin')

  const [answers, end] = [join(folder, 'answers'), join(folder, 'end')]
  writeFileSync(answers, '')
  const curl = `curl -sf --max-time 15 -H 'authorization: Bearer ${token}'`
  const buyOnce = (quantity: number) => `answer=$(${curl} ${shop}/orders -d '{"name":"Tux","quantity":${quantity}}')`
  const buying = Array.from({ length: customers }, (_, at) =>
    machine.execInNetwork(
      'sh',
      '-c',
      `until [ -e ${end} ]; do ${buyOnce(at + 1)} && echo "$answer" >>${answers} || sleep 0.2; done`,
    ),
  )

  const stopBuying = () => {
    writeFileSync(end, '')
    return Promise.all(buying)
  }

  t.teardown(stopBuying)

  const ordersIn = (lines: string) =>
    Array.from(lines.matchAll(/^.+\n/gm), ([line]) => {
      const { number, name, quantity, price } = JSON.parse(line).data
      return { number, name, quantity, price }
    })

  const acknowledged = () => ordersIn(readFileSync(answers, 'utf8'))
  await waitFor('customers have bought', () => acknowledged().length > 200)

  await machine.killAndWipeDisks()
  const before = acknowledged().length
  t.match(await machine.boot(userData), sells)

  await waitFor('the new machine sells, with the same token', () => acknowledged().length > before + 200)
  await stopBuying()
  const bought = acknowledged()
  t.comment(`${before} orders before the fire, ${bought.length - before} after it`)
  t.equal(new Set(bought.map(({ number }) => number)).size, bought.length, 'no number was given twice')

  const read = `${curl} -w '\\n' ${bought.map(({ number }) => `${shop}/orders/${number}`).join(' ')}`
  const kept = async () => ordersIn(await machine.execInNetwork('sh', '-c', read))
  t.same(await kept(), bought, 'no acknowledged order is lost')

  const stranger = ['-so', '/dev/null', '-w', '%{http_code}', `${shop}/orders`, '-d', '{"name":"Tux","quantity":1}']
  t.equal(await machine.execInNetwork('curl', ...stranger), '401', 'the shop is still closed')

  await machine.stop()
  const forgotten = await machine.boot(userData.replace("DATABASE='/bazaar/database'", "DATABASE=''"))
  t.match(forgotten, { Status: 'FAILURE', Reason: /^step services failed: .*are in a database/s })
  t.same(await kept(), bought, 'a deployment without the database fails, and the shop sells on')
})
