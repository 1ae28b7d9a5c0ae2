import './fixtures/browser-globals.ts'
import t from 'tap'
import { findTimeZone, listTimeZones } from '../src/admin/frame/find-time-zone.ts'
import { clusterStatus } from '../src/admin/state/cluster-status.ts'
import {
  checkLaunchTime,
  formatLaunchTime,
  isRepeatedTime,
  parseLaunchTime,
  toLaunchTimeInput,
} from '../src/admin/ui/launch-time.ts'

function setShopZone(zone: string, chosenZone?: object): void {
  clusterStatus.value = { replicas: [{ role: 'leader', zone, chosenZone }] } as never
}

t.test("a launch time is in the shop's time zone, even next to a clock change", async t => {
  for (const [zone, text, opens] of [
    ['Asia/Kathmandu', '2099-01-01T00:00', '2098-12-31T18:15:00.000Z'],
    ['Pacific/Kiritimati', '2099-01-01T09:21', '2098-12-31T19:21:00.000Z'],
    ['America/New_York', '2099-03-08T01:59', '2099-03-08T06:59:00.000Z'],
    ['America/New_York', '2099-03-08T03:00', '2099-03-08T07:00:00.000Z'],
    ['Europe/Berlin', '2099-10-25T03:00', '2099-10-25T02:00:00.000Z'],
  ]) {
    setShopZone(zone)
    t.strictSame([parseLaunchTime(text), toLaunchTimeInput(opens), isRepeatedTime(text)], [opens, text, false])
  }
})

t.test('a skipped time is an error, and a repeated one means its next occurrence', async t => {
  setShopZone('Europe/Berlin')
  t.match(checkLaunchTime('2099-03-29T02:30'), 'skip this time')
  t.match(checkLaunchTime('0002-03-29T02:30'), 'in the future')
  t.equal(isRepeatedTime('2099-10-25T02:30'), true)
  t.equal(parseLaunchTime('2099-10-25T02:30'), '2099-10-25T00:30:00.000Z')

  t.capture(Date, 'now', () => Date.parse('2099-10-25T01:10Z'))
  t.equal(parseLaunchTime('2099-10-25T02:30'), '2099-10-25T01:30:00.000Z')
})

t.test('a launch is listed in the new zone on the evening of a change of zone', async t => {
  setShopZone('UTC', { name: 'America/New_York', since: Date.parse('2099-01-02T01:00Z'), before: 'UTC' })
  t.match(formatLaunchTime('2099-01-02T02:00Z'), /^Jan 1\D+9:00\sPM$/)
})

t.test("the shop's zone still applies while every replica is down", async t => {
  setShopZone('Asia/Tokyo')
  clusterStatus.value = { replicas: [{ role: 'down' }] } as never
  t.equal(parseLaunchTime('2099-05-01T18:00'), '2099-05-01T09:00:00.000Z')
})

t.test('a city stands for the time zone that is named after it', async t => {
  const find = (text: string) => findTimeZone(text, 'UTC')

  t.strictSame(['London', 'new york', 'São Paulo', 'St. John’s', 'europe/berlin', 'utc'].map(find), [
    'Europe/London',
    'America/New_York',
    'America/Sao_Paulo',
    'America/St_Johns',
    'Europe/Berlin',
    'UTC',
  ])
  t.match(find('Kolkata'), /^Asia\/(Kolkata|Calcutta)$/)
  for (const text of ['York', 'Europe', 'BST', 'Europe/Leeds', '']) t.equal(find(text), undefined, text)
})

t.test('a zone with a reversed sign is neither suggested nor found, unless the shop already has it', async t => {
  const { supportedValuesOf } = Intl
  t.teardown(() => {
    Intl.supportedValuesOf = supportedValuesOf
  })
  // Firefox lists these zones, and Node.js doesn't.
  Intl.supportedValuesOf = () => ['Etc/GMT+1', 'Etc/GMT-5', 'Europe/Berlin', 'UTC']

  for (const text of ['GMT-5', 'gmt+1', 'Etc/GMT-5']) t.equal(findTimeZone(text, 'UTC'), undefined, text)
  t.equal(findTimeZone('Etc/GMT-5', 'Etc/GMT-5'), 'Etc/GMT-5')
  t.equal(findTimeZone('GMT-5', 'Etc/GMT-5'), undefined)
  t.strictSame(listTimeZones(), ['Europe/Berlin', 'UTC'])
})
