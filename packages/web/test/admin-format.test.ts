import './fixtures/browser-globals.ts'
import { euCountries } from '@bazaar/contract/rules/shipping-rules'
import t from 'tap'
import { detectProvider } from '../src/admin/settings/backups/providers.ts'
import { allCountries, summarizeCountries } from '../src/admin/settings/shipping/countries.ts'
import { offeredCurrencies } from '../src/admin/settings/store/currencies.ts'
import { clusterStatus } from '../src/admin/state/cluster-status.ts'
import {
  formatCountdown,
  formatCurrency,
  formatDateTime,
  formatElapsedTime,
  formatLongDate,
  formatPlainAmount,
  formatShortDate,
  formatSignedInteger,
  getCurrencySymbol,
  toShopDate,
} from '../src/admin/state/format.ts'
import { shopTimeZone, today } from '../src/admin/state/time-zone.ts'
import { listCountries } from '../src/admin/ui/addresses.ts'
import { browserRegion, chosenCountry, formatStorePrice, storefrontInfo } from '../src/storefront/state/store-info.ts'
import { nowMs, openAdmin } from './fixtures/admin.ts'

t.beforeEach(() => openAdmin())

t.test("a timestamp's date is the one in the shop's time zone", async t => {
  const aroundMidnight = ['2026-12-20T10:59:59.999Z', '2026-12-20T11:00:00.000Z']
  t.strictSame([...aroundMidnight, null].map(toShopDate), ['2026-12-20', '2026-12-21', ''])
})

t.test("a time includes its date unless it's from the shop's today", async t => {
  t.match(formatDateTime('2026-12-20T11:05:00Z'), /^12:05\sAM$/)
  t.match(formatDateTime('2026-12-20T10:55:00Z'), /^Dec 20\D+11:55\sPM$/)
  t.equal(formatDateTime(null), '')
})

t.test("dates are named relative to the shop's today, and have a year only if it's another one", async t => {
  t.strictSame(['2026-12-21', '2026-12-20', '2026-12-19', '2025-12-21', ''].map(formatLongDate), [
    'Today, December 21',
    'Yesterday, December 20',
    'Saturday, December 19',
    'Sunday, December 21, 2025',
    'Date not recorded',
  ])
  t.strictSame(['2026-12-21', '2026-12-20', ''].map(formatShortDate), ['today', 'Sun, Dec 20', ''])
})

t.test("the time zone is the leader's chosen one, or else that of any replica that is up", async t => {
  const chosenZone = { name: 'Asia/Tokyo', since: 5, before: 'UTC' }
  const replicas = [{ role: 'down' }, { role: 'follower', zone: 'Europe/Berlin' }]

  clusterStatus.value = { replicas: [...replicas, { role: 'leader', zone: 'UTC', chosenZone }] } as never
  t.strictSame(shopTimeZone.value, chosenZone)
  clusterStatus.value = { replicas } as never
  t.equal(shopTimeZone.value, 'Europe/Berlin')
})

t.test("amounts have the symbol and the decimals of the shop's currency", async t => {
  const format = (currency: string) => {
    openAdmin({ currency })
    return [formatCurrency(-1234.6), formatPlainAmount(-1234.6), getCurrencySymbol()]
  }

  t.strictSame(format('EUR'), ['−€1,234.60', '−1,234.60', '€'])
  t.strictSame(format('JPY'), ['−¥1,235', '−1,235', '¥'])
  t.strictSame(format(''), ['−1,234.60', '−1,234.60', ''])
})

t.test("the store names US dollars if the cart's country or the browser's region has another dollar", async t => {
  const format = (currency: string, country?: string, region?: string) => {
    storefrontInfo.value = { currency } as never
    chosenCountry.value = country
    browserRegion.value = region
    return formatStorePrice(5)
  }

  t.equal(format('USD', 'CA', 'US'), 'USD\u00a05.00')
  t.equal(format('USD', 'US', 'AU'), 'USD\u00a05.00')
  t.equal(format('USD', 'DE', 'US'), '$5.00')
  t.equal(format('EUR', 'CA', 'AU'), '€5.00')
  t.equal(format('USD'), '$5.00')
})

t.test("zero never has a minus sign, even as a free product's shortfall or after rounding", async t => {
  storefrontInfo.value = { currency: 'EUR' } as never

  for (const amount of [-3 * 0, -0.004]) {
    const formats = [formatPlainAmount, formatCurrency, formatStorePrice, formatSignedInteger]
    t.strictSame(
      formats.map(format => format(amount)),
      ['0.00', '€0.00', '€0.00', '0'],
    )
  }
  t.strictSame([-1, 0, 1200].map(formatSignedInteger), ['−1', '0', '+1,200'])
})

t.test('a longer duration is shown with less precision', async t => {
  const durations = [9.94, 10, 99, 100, 9990, 10_000]
  t.strictSame(durations.map(formatElapsedTime), ['9.9 ms', '10 ms', '99 ms', '0.10 s', '9.99 s', '10.0 s'])
})

t.test('a countdown has no leading zeros, and stops at zero', async t => {
  const seconds = [3661, 870, 65, -1, Number.NaN]
  t.strictSame(
    seconds.map(count => formatCountdown(count * 1000)),
    ['01:01:01', '14:30', '1:05', '0:00', '0:00'],
  )
})

t.test('countries are listed by name, without groups or outdated codes', async t => {
  const wanted = ['AT', 'CH', 'DE', 'EU', 'GB', 'UK', 'ZZ', 'AA']
  t.strictSame(
    listCountries().filter(code => wanted.includes(code)),
    ['AT', 'DE', 'CH', 'GB'],
  )
})

t.test("a bucket's provider is recognized by its endpoint", async t => {
  const endpoints = ['', 'https://s3.backblazeb2.com', 'https://a.r2.cloudflarestorage.com', 'https://s3.example']
  t.strictSame(
    endpoints.map(endpoint => detectProvider({ endpoint } as never)),
    ['amazon', 'backblaze', 'cloudflare', 'other'],
  )
})

t.test('a summary names up to three countries, or three that are left out, and otherwise counts them', async t => {
  const allExcept = (...codes: string[]) => allCountries.filter(code => !codes.includes(code))

  for (const [codes, summary] of [
    [['DE', 'AT', 'NZ'], 'Germany, Austria, New Zealand'],
    [['DE', 'AT', 'NZ', 'CH'], 'Germany, Austria, and 2 more'],
    [['DE', 'AT', 'FR', 'IT'], '4 EU countries'],
    [euCountries, 'European Union'],
    [allCountries, 'Worldwide'],
    [allExcept('DE', 'AT', 'NZ'), 'Worldwide except Austria, Germany, New Zealand'],
    [allExcept('DE', 'AT', 'NZ', 'CH'), `${allCountries.length - 4} countries`],
  ]) {
    t.equal(summarizeCountries(codes), summary)
  }
})

t.test('today follows a change of time zone at once, unless a wrong clock has put the change in the future', t => {
  const getTodayWithChangeAt = (since: number) => {
    const chosenZone = { name: 'Pacific/Auckland', since, before: 'UTC' }
    clusterStatus.value = { replicas: [{ role: 'leader', chosenZone }] } as never
    return today.value
  }

  t.equal(getTodayWithChangeAt(nowMs + 900), '2026-12-21', "before the next tick of the page's clock")
  t.equal(getTodayWithChangeAt(Date.parse('2026-12-01')), '2026-12-21')
  t.equal(getTodayWithChangeAt(Date.parse('2030-01-01')), '2026-12-20')
  t.end()
})

t.test('a new shop is offered only currencies that are in use, and that the server knows', async t => {
  const known = Intl.supportedValuesOf('currency')
  const sample = ['ANG', 'BGN', 'DEM', 'HRK', 'HUF', 'SLE', 'SLL', 'XCG', 'XDR']

  t.strictSame(
    sample.filter(code => offeredCurrencies.includes(code)),
    ['HUF', 'SLE', 'XCG'],
  )
  t.strictSame(
    offeredCurrencies.filter(code => !known.includes(code)),
    [],
  )
})
