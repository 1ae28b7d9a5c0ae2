import childProcess from 'node:child_process'
import { syncBuiltinESMExports } from 'node:module'
import { mock } from 'node:test'
import t, { type Test } from 'tap'
import { extendStartTimeout, notifyReady } from '../src/systemd/notify.ts'

/** Returns a function that lists the commands since its last call. */
function captureCommands(t: Test, env: NodeJS.ProcessEnv): () => string[] {
  t.intercept(process, 'env', { value: env })
  const spawnSync = t.capture(childProcess, 'spawnSync')
  syncBuiltinESMExports()
  mock.timers.enable({ apis: ['setInterval'] })
  t.teardown(() => mock.timers.reset())

  return () => spawnSync.args().map(([program, args]) => `${program} ${args}`)
}

t.test('systemd is asked for ten more minutes every minute, until the start has ended', async t => {
  const takeCommands = captureCommands(t, { NOTIFY_SOCKET: '/no/such/socket' })
  const start = new AbortController()
  extendStartTimeout(start.signal)
  mock.timers.tick(30 * 60_000)
  t.strictSame(takeCommands(), Array(31).fill('systemd-notify EXTEND_TIMEOUT_USEC=600000000'))

  start.abort()
  mock.timers.tick(30 * 60_000)
  notifyReady()
  t.strictSame(takeCommands(), ['systemd-notify --ready'])
})

t.test('without systemd, nothing is sent', async t => {
  const takeCommands = captureCommands(t, {})
  extendStartTimeout(new AbortController().signal)
  notifyReady()
  t.strictSame(takeCommands(), [])
})
