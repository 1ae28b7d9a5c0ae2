import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { buyOneUnit } from '../support/buyers.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const skip = !existsSync(`/proc/self/task/${process.pid}/children`) && 'needs /proc'
t.jobs = 2

/** Restarts the only replica of a new shop, and stops the new process with SIGSTOP before it has read its log. */
async function restartAndStop(t: Test) {
  const shop = new TestShop(t)
  await shop.up('--replicas', '1')
  await shop.runOrThrow('down')
  await shop.exec(
    process.execPath,
    join(shop.repoDirectory, 'apps/order/dist/preload.js'),
    ...['--data', shop.dataDirectory, '--orders', '30000', '--replicas', '1'],
  )
  await shop.up('--replicas', '1')

  const supervisor: number = JSON.parse(await shop.runOrThrow('status', '--json')).pid
  const children = () => readFileSync(`/proc/${supervisor}/task/${supervisor}/children`, 'latin1').trim().split(' ')
  const before = children()
  const isNew = (pid: string) =>
    !before.includes(pid) && readFileSync(`/proc/${pid}/cmdline`, 'latin1').includes('apps/order')
  const restarted = shop.run('restart', 'order-1')
  const pid = Number(await waitFor('a new replica', () => children().find(isNew) ?? null))
  process.kill(pid, 'SIGSTOP')

  return { shop, pid, restarted }
}

t.test('restart waits for a replica that needs more than 10 s for its log', { skip }, async t => {
  const { shop, pid, restarted } = await restartAndStop(t)
  const processorTime = () => readFileSync(`/proc/${pid}/stat`, 'latin1').split(' ').slice(13, 15).join()

  // The replica works for a moment every two seconds, which is as slow as a log with millions of orders.
  for (let turn = 0; turn < 6; turn++) {
    const before = processorTime()
    process.kill(pid, 'SIGCONT')
    await waitFor('it has worked', () => processorTime() !== before)
    process.kill(pid, 'SIGSTOP')
    await sleep(2000)
  }

  process.kill(pid, 'SIGCONT')
  t.match(await restarted, { status: 0, stdout: 'order-1 restarted\n' })
  t.equal(await buyOneUnit(shop.url), 30_001)
})

t.test('restart gives up a replica that hangs while it starts', { skip }, async t => {
  const { restarted } = await restartAndStop(t)
  t.match(await restarted, { status: 1, stderr: /order-1 hangs during its start; see: \S+ logs order-1/ })
})
