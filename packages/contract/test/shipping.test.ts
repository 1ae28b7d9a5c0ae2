import t from 'tap'
import { carriers, findCarrier, getTrackingUrl, guessCarrier, normalizeTrackingNumber } from '../src/rules/shipping.ts'

t.test('a carrier is only guessed from an unmistakable number', async t => {
  const expected = {
    '0034 0434 1610 9402 2115': 'DHL',
    CY123456789DE: 'DHL',
    RR123456789DE: 'Deutsche Post',
    '1z999aa10123456784': 'UPS',
    '9400111899223197428490': 'USPS',
    AB123456789GB: 'Royal Mail',
    '3SABCD1234567': 'PostNL',
    '123456789012': null,
    '01234567890123': null,
  }

  for (const [number, carrier] of Object.entries(expected)) t.equal(guessCarrier(number), carrier, number)
})

t.test('a scan is reduced to the number that is printed on the label', async t => {
  t.equal(normalizeTrackingNumber(']C100340434161094022115\n'), '00340434161094022115')
  t.equal(normalizeTrackingNumber('(00)340434161094022115'), '00340434161094022115')
  t.equal(normalizeTrackingNumber('42010001\x1d9400111899223197428490'), '9400111899223197428490')
  t.equal(normalizeTrackingNumber('4201000112349400111899223197428490'), '9400111899223197428490')
})

t.test("FedEx's and DPD's barcodes give the printed number and the carrier", async t => {
  for (const [barcode, number, carrier] of [
    ['1001901781990001000300123456789012', '123456789012', 'FedEx'],
    ['9622 0019 0 (000 000 0000) 0 00 1234 5678 9012', '123456789012', 'FedEx'],
    [']C19611020123456789012343', '123456789012343', 'FedEx'],
    ['%001011501234567890123101276', '01234567890123', 'DPD'],
    ['%01012AB05123456789012101528', '05123456789012', 'DPD'],
    ['001011501234567890123101276', '01234567890123', 'DPD'],
    ['4201000112349400111800223197428490', '9400111800223197428490', 'USPS'],
  ] as const) {
    t.strictSame([normalizeTrackingNumber(barcode), guessCarrier(barcode)], [number, carrier], barcode)
  }
})

t.test('a link leads to the carrier, whatever its name is followed by', async t => {
  for (const { name } of carriers) t.equal(findCarrier(name)?.name, name)
  t.equal(findCarrier('dhl_paket')?.name, 'DHL')
  t.equal(findCarrier('DHL Express Worldwide')?.name, 'DHL Express')
  t.equal(findCarrier('Upstate Couriers'), null)

  t.equal(getTrackingUrl({ carrier: 'ups ground', number: '1Z 9/9' }), 'https://www.ups.com/track?tracknum=1Z9%2F9')
  t.match(getTrackingUrl({ carrier: '', number: '1Z999AA10123456784' }), 'ups.com')
  t.match(
    getTrackingUrl({ carrier: 'PostNL', number: '3S1' }, { country: 'NL', postal_code: '1012 AB' }),
    /3S1-NL-1012AB$/,
  )
  t.equal(getTrackingUrl({ carrier: 'Bike courier', number: '1Z999AA10123456784' }), null)
})
