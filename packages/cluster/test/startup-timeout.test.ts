import t from 'tap'
import { createStartupTimeout } from '../src/startup-timeout.ts'

const replica = { pid: 1, state: 'starting' } as const
const frontend = { pid: 2, state: 'up' } as const

t.test('nobody gives up on a process that gets on, and soon on one that does not', async t => {
  t.equal(createStartupTimeout(30_000, 0, () => 0)([replica]), true, 'it has done nothing yet')
  t.equal(createStartupTimeout(30_000, 60_000, () => 10)([replica]), false)
})

t.test('only the work of a process that starts counts, and only as much as its log can need', async t => {
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)

  const givesUpAtMs = (timeoutMs: number, processorMsOf: (pid: number) => number) => {
    nowMs = 0
    const isOver = createStartupTimeout(timeoutMs, 5000, processorMsOf)
    while (!isOver([replica, frontend])) nowMs += 1000
    return nowMs
  }

  t.equal(
    givesUpAtMs(370_000, pid => (pid === frontend.pid ? nowMs : 10)),
    5000,
    'the replica hangs beside a busy front-end',
  )

  const spins = () => nowMs
  t.equal(givesUpAtMs(30_000, spins), 64_000, 'an endless loop with an empty log')
  t.equal(givesUpAtMs(370_000, spins), 744_000, 'ten million orders')

  const ticks = () => nowMs / 100
  t.equal(givesUpAtMs(30_000, ticks), 604_000, 'only its timers run')
})
