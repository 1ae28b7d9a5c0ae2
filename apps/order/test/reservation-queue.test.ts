import t from 'tap'
import { Random } from '../../../test/simulation/random.ts'
import { ReservationQueue } from '../src/domain/reservation-queue.ts'

t.test('every hold ends in its time, however often it was made longer, shorter or paid', async t => {
  const seed = Number(process.env.SEED ?? Date.now() % 1e9)
  const random = new Random(seed)

  /** The reference: when the hold of each order ends that is still held. */
  const untils = new Map<number, number>()
  const holds = new ReservationQueue(number => untils.has(number))

  const hold = (number: number, until: number): void => {
    untils.set(number, until)
    holds.add(number, until)
  }

  let expired = 0

  /** As the leader does: what is due ends, and what was only taken for due is put back. */
  const endDue = (now: number): void => {
    for (let due = holds.takeDue(now, 7); due.length > 0; due = holds.takeDue(now, 7)) {
      if (due.length > 7) t.fail(`${due.length} at a time, SEED=${seed}`)
      for (const number of due) {
        const until = untils.get(number)
        if (until === undefined) t.fail(`order ${number} is not held any more, SEED=${seed}`)
        else if (until > now) holds.add(number, until)
        else if (untils.delete(number)) expired++
      }
    }
  }

  let orders = 0
  for (let now = 1; now <= 20_000; now++) {
    const held = [...untils.keys()]
    if (held.length < 400) hold(++orders, now + 1 + random.nextInt(2000))

    // Most orders are held anew again and again, so that the list is swept many times.
    for (let times = 0; times < 5 && held.length > 0; times++) hold(random.pick(held), now + 1 + random.nextInt(2000))
    if (random.chance(0.1) && held.length > 0) untils.delete(random.pick(held))
    endDue(now)
    const first = Math.min(...untils.values())
    if (holds.nextExpiry > first) t.fail(`at ${now} the next is ${holds.nextExpiry}, not ${first}, SEED=${seed}`)
  }

  t.ok(expired > 1000, `${expired} of ${orders} expired, SEED=${seed}`)
  endDue(Number.MAX_SAFE_INTEGER)
  t.same([untils.size, holds.nextExpiry], [0, Number.POSITIVE_INFINITY], 'and in the end none is left')
})
