import { sleep } from '@bazaar/contract'
import t from 'tap'
import { ProcessInstance } from '../../../../test/simulation/process-instance.ts'
import { Scheduler } from '../../../../test/simulation/scheduler.ts'
import { createBodyPacer } from '../../src/records/body-pacer.ts'

t.test('large bodies take turns with limited pauses, even after a failure, and small ones never wait', async t => {
  const scheduler = new Scheduler()
  const { clock } = new ProcessInstance('order-1', scheduler)
  const pace = createBodyPacer(clock)
  const starts: string[] = []

  const send = (name: string, size: number, durationMs: number) =>
    pace(size, async () => {
      starts.push(`${name} at ${clock.now()}`)
      await sleep(clock, durationMs)
      if (name === 'failing') throw new Error('timed out')
    }).catch(() => {})

  void send('first', 2 ** 20, 10)
  void send('failing', 2 ** 20, 1000)
  void send('last', 2 ** 20, 10)
  void send('small', 100, 1)
  await scheduler.run(2000)

  t.strictSame(starts, ['small at 0', 'first at 0', 'failing at 40', 'last at 1190'])
})
