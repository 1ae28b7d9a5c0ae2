import t from 'tap'
import { parseWallTime } from '../src/admin/ui/wall-time.ts'

t.test('a time is read in the given zone, also on the days when its clocks change', async t => {
  for (const [text, zone, expected] of [
    ['2030-12-24T18:00', 'Asia/Kolkata', '2030-12-24T12:30Z'],
    ['2030-07-01T00:00', 'America/New_York', '2030-07-01T04:00Z'],
    ['2030-03-31T01:59', 'Europe/Berlin', '2030-03-31T00:59Z'],
    ['2030-03-31T03:00', 'Europe/Berlin', '2030-03-31T01:00Z'],
    ['2030-10-27T02:30', 'Europe/Berlin', '2030-10-27T00:30Z'],
    ['2030-10-27T03:00', 'Europe/Berlin', '2030-10-27T02:00Z'],
  ] as const) {
    t.equal(parseWallTime(text, zone), Date.parse(expected), `${text} in ${zone}`)
  }
})

t.test('a time that the clocks skip, or a part of a time, is rejected', async t => {
  t.equal(parseWallTime('2030-03-31T02:30', 'Europe/Berlin'), null)
  t.equal(parseWallTime('incomplete', 'Europe/Berlin'), null)
})
