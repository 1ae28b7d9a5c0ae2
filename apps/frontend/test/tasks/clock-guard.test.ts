import { join } from 'node:path'
import { dayMs, hourMs } from '@bazaar/contract'
import t from 'tap'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { ClockGuard } from '../../src/tasks/clock-guard.ts'

function startServer() {
  const path = join(createTempDirectory(), 'clock.json')
  let now = Date.parse('2027-01-01')
  let uptimeMs = 0
  const createGuard = () => new ClockGuard({ path, wallClock: () => now, getUptimeMs: () => uptimeMs })
  let guard = createGuard()

  return {
    getState: () => [guard.isTrusted(), ...guard.listAlerts().map(({ kind }) => kind)],
    jump(ms: number) {
      now += ms
    },
    run(ms: number) {
      now += ms
      uptimeMs += ms
    },
    restartAfter(ms: number) {
      const shutdown = new AbortController()
      guard.start(shutdown.signal)
      shutdown.abort()
      now += ms
      uptimeMs = 0
      guard = createGuard()
    },
  }
}

t.test('a jump ahead is believed only after a day of running time, across restarts', async t => {
  const server = startServer()
  t.strictSame(server.getState(), [false], 'the first run has nothing to compare with')
  server.run(dayMs)
  t.strictSame(server.getState(), [true])

  server.jump(400 * dayMs)
  t.strictSame(server.getState(), [false, 'clock-jumped'])
  server.run(23 * hourMs)
  server.restartAfter(5 * hourMs)
  t.strictSame(server.getState(), [false, 'clock-jumped'])
  server.run(hourMs)
  t.strictSame(server.getState(), [true])
})

t.test('a restart with a wrong clock is a jump, but corrections and short stops are not', async t => {
  const server = startServer()
  server.run(dayMs)

  for (const ms of [hourMs, -dayMs]) {
    server.jump(ms)
    t.strictSame(server.getState(), [true])
  }
  server.restartAfter(dayMs)
  t.strictSame(server.getState(), [true])
  server.restartAfter(400 * dayMs)
  t.strictSame(server.getState(), [false, 'clock-jumped'])
})

t.test('a laptop that sleeps every night is trusted after a day of running time', async t => {
  const server = startServer()

  const states = [1, 2, 3, 4].map(() => {
    server.run(8 * hourMs)
    server.jump(16 * hourMs)
    return server.getState()
  })
  t.strictSame(states, [[false], [false], [true], [true]])
})
