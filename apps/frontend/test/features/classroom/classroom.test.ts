import t from 'tap'
import { ClassroomDemo } from '../../../src/features/classroom/demo.ts'
import { FaultTracker } from '../../../src/features/classroom/fault-tracker.ts'

t.test('the projector view lists the five latest faults, newest first', async t => {
  const tracker = new FaultTracker()
  for (const number of [1, 2, 3, 4, 5, 6]) tracker.recordFault(`order-${number}`, 'killed', null)

  t.strictSame(
    tracker.faults.map(({ name }) => name),
    ['order-6', 'order-5', 'order-4', 'order-3', 'order-2'],
  )
})

t.test('the projector view lists the five latest orders, and a retried one only once', async t => {
  const states = []
  const demo = new ClassroomDemo({ stateFile: { data: {} }, getUrl: () => '', publish: state => states.push(state) })
  for (const number of [1, 2, 3, 4, 5, 6, 4]) demo.recordOrder(9, 'Tux', number)

  // Any change of the challenge publishes the state.
  demo.isChallengeEnabled = true
  t.strictSame(
    states.at(-1).recent,
    [2, 3, 5, 6, 4].map(number => ({ name: 'Tux', number })),
  )
})
