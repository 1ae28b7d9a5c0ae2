import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { repoUnderTest } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

function startPod(t: Test, databaseUrl: string, kubernetesHost = '127.0.0.1') {
  const args = ['up', '--port', '0', '--replicas', '1', '--data', createTempDirectory(), '--database', databaseUrl]
  const env = { ...process.env, NODE_OPTIONS: '', KUBERNETES_SERVICE_HOST: kubernetesHost }
  const child = spawn(join(repoUnderTest, 'bin/bazaar'), args, { env })
  const exited = once(child, 'close')
  t.teardown(() => {
    child.kill()
    return exited
  })

  const pod = { output: '', exited }
  for (const stream of [child.stdout, child.stderr]) stream.on('data', text => (pod.output += text))
  return pod
}

t.test('a pod waits out a database outage, but not a permanent error', { skip: postgresSkipReason }, async t => {
  const database = await ReplicatedPostgresServer.create()
  database.sql('CREATE ROLE shop LOGIN CONNECTION LIMIT 0; ALTER DATABASE shop OWNER TO shop')
  database.kill()
  const pod = startPod(t, database.url.replace('bazaar@', 'shop@'))
  t.teardown(() => database.destroy())

  const reason = /waiting for order-1: the database is unreachable or not responding/
  await waitFor('the pod says why it waits', () => reason.test(pod.output))
  const misconfigured = startPod(t, database.url.replace(/shop$/, 'nowhere'))
  await waitFor('the other pod waits too', () => reason.test(misconfigured.output))

  // The first pod still gets no connection, so it outlasts the timeout that ends the other one.
  database.start()
  t.strictSame(await misconfigured.exited, [1, null])
  t.match(misconfigured.output, /not ready after .*database "nowhere" does not exist/)
  t.match(pod.output, /waiting for order-1: the database has no free connections/)

  database.sql('ALTER ROLE shop CONNECTION LIMIT -1')
  await t.resolves(waitFor('the pod is ready', () => /^ready http/m.test(pod.output)))
})

t.test('any start without a terminal says what it waits for', { skip: postgresSkipReason }, async t => {
  const database = await ReplicatedPostgresServer.create()
  t.teardown(() => database.destroy())
  database.sql('CREATE ROLE shop LOGIN CONNECTION LIMIT 0')
  const server = startPod(t, database.url.replace('bazaar@', 'shop@'), '')

  const reason = 'waiting for order-1: the database has no free connections'
  await t.resolves(waitFor(reason, () => server.output.includes(reason)))
})
