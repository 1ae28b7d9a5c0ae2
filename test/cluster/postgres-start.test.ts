import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { repoUnderTest } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

function startPod(t: Test, databaseUrl: string) {
  const args = ['up', '--port', '0', '--replicas', '1', '--data', createTempDirectory(), '--database', databaseUrl]
  const env = { ...process.env, NODE_OPTIONS: '', KUBERNETES_SERVICE_HOST: '127.0.0.1' }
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
  database.kill()
  const pod = startPod(t, database.url)
  const misconfigured = startPod(t, database.url.replace(/shop$/, 'nowhere'))
  t.teardown(() => database.destroy())

  // Elsewhere, a start gives up after 30 seconds.
  const reason = /after ([4-9]\d|3[5-9]) s, waiting for order-1: the database is unreachable or not responding/
  await waitFor(
    'both have said why they wait',
    () => reason.test(pod.output) && reason.test(misconfigured.output),
    90_000,
  )
  database.start()

  await waitFor('the pod is ready', () => /^ready http/m.test(pod.output))
  t.strictSame(await misconfigured.exited, [1, null])
  t.match(misconfigured.output, /the database rejected the connection: .*nowhere/)
})
