import t from 'tap'
import { formatAddressLines } from '../src/rules/address.ts'

t.test('the postal code goes where the country puts it, and no part of an address is dropped', async t => {
  const formatPlace = (country: string | null) =>
    formatAddressLines(null, { postal_code: '123', city: 'City', state: 'State', country }, 'en')[0]

  for (const country of ['IN', 'PR', 'US', 'CA', 'AU', 'NZ', 'GB', 'IE', 'SG', 'JP', 'BR', 'ZA', 'TH']) {
    t.equal(formatPlace(country), 'City State 123', country)
  }
  for (const country of ['DE', 'CH', 'FR', 'IT', 'MX', 'AE', 'Atlantis', null]) {
    t.equal(formatPlace(country), '123 City State', String(country))
  }
})

t.test('an address has no empty lines, and names its country in the given language', async t => {
  const address = { line1: '1 MG Road', line2: null, postal_code: '411001', city: 'Pune', state: '', country: 'IN' }

  t.strictSame(formatAddressLines('Asha', address, 'de'), ['Asha', '1 MG Road', 'Pune 411001', 'Indien'])
  t.strictSame(formatAddressLines('Asha', null, 'en'), ['Asha'])
})
