import t from 'tap'
import { Random } from '../../../../test/simulation/random.ts'
import { ReservationQueue } from '../../src/domain/state/reservation-queue.ts'

t.test('every reservation expires on time, however often it is extended, shortened or paid', async t => {
  const seed = Number(process.env.SEED ?? Date.now() % 1e9)
  const random = new Random(seed)

  /** The reference model: the expiry time of each order that is still reserved. */
  const expiries = new Map<number, number>()
  const queue = new ReservationQueue(number => expiries.has(number))

  const reserve = (number: number, until: number): void => {
    expiries.set(number, until)
    queue.add(number, until)
  }

  let expiredCount = 0

  /** Mimics the leader: expires the due orders, and requeues those whose reservation was extended. */
  const expireDue = (now: number): void => {
    for (let due = queue.takeDue(now, 7); due.length > 0; due = queue.takeDue(now, 7)) {
      if (due.length > 7) t.fail(`${due.length} at a time, SEED=${seed}`)
      for (const number of due) {
        const until = expiries.get(number)
        if (until === undefined) t.fail(`order ${number} is no longer reserved, SEED=${seed}`)
        else if (until > now) queue.add(number, until)
        else if (expiries.delete(number)) expiredCount++
      }
    }
  }

  let orderCount = 0
  for (let now = 1; now <= 20_000; now++) {
    const reserved = [...expiries.keys()]
    if (reserved.length < 400) reserve(++orderCount, now + 1 + random.nextInt(2000))

    // Most reservations are renewed again and again, so that the queue is swept many times.
    for (let count = 0; count < 5 && reserved.length > 0; count++)
      reserve(random.pick(reserved), now + 1 + random.nextInt(2000))
    if (random.chance(0.1) && reserved.length > 0) expiries.delete(random.pick(reserved))
    expireDue(now)
    const earliest = Math.min(...expiries.values())
    if (queue.nextExpiry > earliest) t.fail(`at ${now} the next is ${queue.nextExpiry}, not ${earliest}, SEED=${seed}`)
  }

  t.ok(expiredCount > 1000, `${expiredCount} of ${orderCount} expired, SEED=${seed}`)
  expireDue(Number.MAX_SAFE_INTEGER)
  t.strictSame([expiries.size, queue.nextExpiry], [0, Number.POSITIVE_INFINITY], 'none is left at the end')
})
