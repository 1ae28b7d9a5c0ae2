import t from 'tap'
import { createStartupTimeout } from '../src/startup-timeout.ts'

const replica = { pid: 1, state: 'starting' } as const
const frontend = { pid: 2, state: 'up' } as const

t.test("a process that makes progress doesn't time out, but an idle one does", async t => {
  t.equal(createStartupTimeout(30_000, 0, () => 0)([replica]), true, 'it has done nothing yet')
  t.equal(createStartupTimeout(30_000, 60_000, () => 10)([replica]), false)
})

t.test("only a starting process's CPU time counts, up to a budget based on its log size", async t => {
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)

  const measureTimeoutMs = (timeoutMs: number, getCpuTimeMs: (pid: number) => number) => {
    nowMs = 0
    const hasTimedOut = createStartupTimeout(timeoutMs, 5000, getCpuTimeMs)
    while (!hasTimedOut([replica, frontend])) nowMs += 1000
    return nowMs
  }

  t.equal(
    measureTimeoutMs(370_000, pid => (pid === frontend.pid ? nowMs : 10)),
    5000,
    'the replica hangs while the frontend is busy',
  )

  const busyLoop = () => nowMs
  t.equal(measureTimeoutMs(30_000, busyLoop), 64_000, 'an endless loop with an empty log')
  t.equal(measureTimeoutMs(370_000, busyLoop), 744_000, 'ten million orders')

  const mostlyIdle = () => nowMs / 100
  t.equal(measureTimeoutMs(30_000, mostlyIdle), 604_000, 'only its timers run')
})
