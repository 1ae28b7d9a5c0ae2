import type { ShippingMethod } from '@bazaar/contract'
import { expandCountries } from '@bazaar/contract/rules/shipping-rules'
import t from 'tap'
import {
  validateMailAccountChange,
  validateSettingsChange,
} from '../../../../src/features/online-store/settings/settings-rules.ts'
import { defaultSettings } from '../../../../src/features/online-store/storage/stored-settings.ts'

const method = (title: string, ...countries: string[]): ShippingMethod => ({ title, countries, price: 5 })

const change = (saved: ShippingMethod[], delivery: ShippingMethod[]) => () =>
  validateSettingsChange({ ...defaultSettings, delivery: saved }, { ...defaultSettings, delivery })

t.test('a new duplicate title is rejected, even if it differs in case or spaces', async t => {
  for (const title of ['DHL Paket', 'dhl paket', ' DHL  Paket ', 'DHL\u00a0Paket', 'DHLPaket']) {
    t.throws(
      change([], [method('DHL Paket', 'DE'), method(title)]),
      { reason: 'INVALID', message: /rename one/ },
      title,
    )
  }
})

t.test('a code that is no country is rejected with its fix', async t => {
  const fixes = { UK: /use GB for United Kingdom/, EU: /list its members: AT, BE/, DD: /use DE/, CU: /Cuba/ }
  for (const [code, message] of Object.entries(fixes)) t.throws(change([], [method('Post', code)]), { message }, code)
  for (const code of ['UN', 'ZZ', 'EZ', 'QQ']) t.throws(change([], [method('Post', code)]), /isn't a country/, code)

  t.doesNotThrow(change([], [method('Post', 'GB', 'DE', 'XK', 'US')]))
})

t.test("mistakes that are already saved don't block other changes, but can't spread", async t => {
  const saved = [method('Post', 'UK'), method('Post', 'EU')]

  t.doesNotThrow(change(saved, [method('Express', 'DE'), ...saved.map(old => ({ ...old, price: 6 }))]))
  t.doesNotThrow(change(saved, [method('Britain', 'UK'), method('Post', 'EU')]))
  t.throws(change(saved, [...saved, method('post', 'US')]), /must be unique/)
  t.throws(change(saved, [...saved, method('Express', 'UK')]), /use GB/)

  t.strictSame(expandCountries(['UK', 'GB', 'US']), ['GB', 'US'])
  t.equal(expandCountries(['DE', 'EU']).length, 27)
})

t.test('custom tax wording needs its text', async t => {
  t.throws(
    () => validateSettingsChange(defaultSettings, { ...defaultSettings, taxNote: 'custom' }),
    /taxText is missing/,
  )
})

t.test('an unusable address that an older release saved blocks no other change, and can be replaced', async t => {
  const settings = { ...defaultSettings, contactEmail: 'help@example..org' }
  t.doesNotThrow(() => validateSettingsChange(settings, { ...settings, name: 'Band' }))
  t.doesNotThrow(() => validateSettingsChange(settings, { ...settings, contactEmail: null }))
  t.throws(() => validateSettingsChange(settings, { ...settings, contactEmail: 'shop@example..org' }), {
    reason: 'INVALID',
  })

  const account = { host: 'localhost', from: 'mailto:shop@example.org' }
  t.doesNotThrow(() => validateMailAccountChange(account, { ...account, port: 465 }))
  for (const from of ["o'brien+shop@example.org", 'shop@bücher.example', 'büro@example.org', 'shop@localhost']) {
    t.doesNotThrow(() => validateMailAccountChange(account, { ...account, from }), from)
  }
})
