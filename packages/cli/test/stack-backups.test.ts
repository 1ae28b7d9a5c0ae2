import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { runCommand } from '@bazaar/terminal'
import t from 'tap'
import { explainFailedRestore } from '../src/commands/deploy-restore-volume.ts'
import { deployUnitsCommand } from '../src/commands/deploy-units.ts'
import { findBackupProblem, findReadyProblem } from '../src/health/checks.ts'

t.test('only the frontend and the timer of a stack with backups may reach the metadata service', async t => {
  const directory = t.testdir({ units: {}, data: {} })
  const [units, data, secrets] = ['units', 'data', 'secrets'].map(name => join(directory, name))
  t.capture(console, 'log')
  const warnings = t.capture(console, 'error')
  const { env } = process
  t.teardown(() => void Object.assign(process, { env }))

  const read = (name: string) => readFileSync(join(units, name), 'utf8')
  const writeUnits = async (variables: object) => {
    process.env = { AWS_EC2_METADATA_SERVICE_ENDPOINT: 'http://127.0.0.1:9', ...variables }
    const paths = ['--to', units, '--data', data, '--secrets', secrets]
    await runCommand(deployUnitsCommand, [...paths, '--database', 'postgres://shop@db.example/shop'])
    const services = readdirSync(units).filter(name => name.endsWith('.service'))
    return services.filter(name => !/^(IPAddressDeny=169\.254\.169\.254|PrivateNetwork=yes)$/m.test(read(name)))
  }

  t.strictSame(await writeUnits({ BAZAAR_BACKUP_TO: 'off' }), [], 'a stack that has only restored')
  t.notMatch(read('bazaar.target'), 'health')

  const stack = { BAZAAR_BACKUP_TO: 's3://own', BACKUP_BUCKET: 'own', BAZAAR_PUBLIC_URL: 'https://shop.example' }
  t.strictSame(await writeUnits(stack), ['bazaar-frontend-1.service', 'bazaar-health.service'])
  t.match(read('bazaar.target'), / bazaar-health\.timer$/m)
  t.match(read('bazaar-health.service'), `.js own ${data}/admin-token http://127.0.0.1:80 https://shop.example\n`)
  t.strictSame(warnings.args(), [], 'no access key is missing')
})

t.test("backups are current if the shop isn't paused, and the stack's bucket has a backup and no alert", async t => {
  let responses = {}
  const server = createServer(({ url }, response) =>
    response.writeHead(url in responses ? 200 : 503).end(JSON.stringify(responses[url])),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const tokenFile = join(t.testdir({ token: 'owner\n' }), 'token')

  const check = ({ isPaused = false, backups = [{}], alert = {} }) => {
    const destinations = [
      { source: 'admin', location: 's3://admin', backups: [{}] },
      { source: 'option', location: 's3://own', backups },
    ]
    const alerts = [{ kind: 'disk-low', message: 'the alert', ...alert }]
    responses = { '/backups': { data: { isPaused, destinations } }, '/alerts': { data: alerts } }
    return findBackupProblem(url, tokenFile, 's3://own')
  }

  t.equal(await check({}), null)
  t.equal(await check({ alert: { kind: 'backup-failed', subject: 's3://admin' } }), null)
  t.equal(await check({ alert: { kind: 'backup-behind', subject: 's3://own' } }), 'the alert')
  t.equal(await check({ alert: { kind: 'backup-missing' } }), 'the alert')
  t.equal(await check({ isPaused: true }), 'the shop is paused')
  t.equal(await check({ backups: [] }), 's3://own has no backup')

  responses = {}
  t.equal(await findBackupProblem(url, tokenFile, 's3://own'), `${url}/backups responded with 503`)
  t.equal(await findReadyProblem(url), `${url}/ready responded with 503`)
  responses = { '/ready': {} }
  t.equal(await findReadyProblem(url), `${url}/ready isn't the shop's`)
  responses = { '/ready': { status: 'ready' } }
  t.equal(await findReadyProblem(url), null)
})

t.test("a failed restore's choices become deploy commands", async t => {
  const explain = (...lines: string[]) =>
    explainFailedRestore(lines.join('\n'), ['s3://own', '--until', 'now'], '--stack A').split('\n')

  const choices = ['  s3://own/a.jsonl --until 2026-01-31T14:05:00.000Z', '  s3://own/b.jsonl']
  t.strictSame(explain('s3://own/c.jsonl is damaged', 'Run the same command with one of these:', ...choices), [
    's3://own/c.jsonl is damaged',
    'In your clone, run one of these:',
    '  bazaar deploy restore s3://own/a.jsonl --until 2026-01-31T14:05:00.000Z --stack A',
    '  bazaar deploy restore s3://own/b.jsonl --stack A',
  ])
  t.strictSame(explain('no connection'), [
    'no connection',
    'Once that is fixed, run this in your clone:',
    '  bazaar deploy restore s3://own --until now --stack A',
  ])
})
