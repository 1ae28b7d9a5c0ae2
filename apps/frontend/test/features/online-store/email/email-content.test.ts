import { type Alert, emailKinds } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../../../../test/support/assert-shape.ts'
import { toMailOptions } from '../../../../src/features/online-store/email/delivery/envelope.ts'
import {
  digestIntervalMs,
  findDueAlerts,
  markAlertsSent,
  observeAlerts,
} from '../../../../src/features/online-store/email/outbox/alert-notices.ts'
import {
  type BuyerEmailInput,
  createBuyerEmail,
} from '../../../../src/features/online-store/email/templates/buyer-emails.ts'
import {
  EmailComposer,
  type EmailComposerDeps,
} from '../../../../src/features/online-store/email/templates/composer.ts'
import { type EmailBrand, renderEmail } from '../../../../src/features/online-store/email/templates/layout.ts'
import {
  createSampleBuyer,
  createSampleOrder,
} from '../../../../src/features/online-store/email/templates/sample-order.ts'
import { defaultSettings, newStoreSettings } from '../../../../src/features/online-store/storage/stored-settings.ts'

const now = Date.parse('2027-03-15T23:30Z')
const order = createSampleOrder('confirmation', defaultSettings, 'EUR', now)

function render(overrides: Partial<BuyerEmailInput>, brand: Partial<EmailBrand> = {}) {
  const input: BuyerEmailInput = {
    kind: 'confirmation',
    order,
    record: createSampleBuyer('en'),
    settings: defaultSettings,
    currency: 'EUR',
    timeZone: 'Europe/Berlin',
    getImagePath: () => 'picture',
    needsShipping: () => true,
    ...overrides,
  }
  return renderEmail(createBuyerEmail(input), { ...input.settings, logo: null, ...brand })
}

t.test("buyers' and sellers' text stays text in every email", async t => {
  const text = '"><script>x</script>\r\nBcc: eve@example.org'
  const address = { line1: text, line2: text, postal_code: text, city: text, state: text, country: text }
  const record = {
    buyer: { name: text, email: null, phone: null, address },
    language: 'en',
    withdrawalName: text,
    orderUrl: `https://example.org/?${text}`,
  }
  const method = { title: text, text, countries: [], price: 1 }
  const settings = { ...defaultSettings, name: text, pages: [{ title: text, text }], delivery: [method] }
  const hostileOrder = {
    ...order,
    lines: [{ name: text, quantity: 1, price: 1, returned: 0 }],
    extras: [{ title: text, price: 1 }],
    tracking: { carrier: text, code: text },
    payment: { ...order.payment, delivery: { title: text, isPickup: false } },
  }

  for (const kind of emailKinds) {
    const content = render({ kind, order: hostileOrder, record, settings, messageText: text })
    t.notMatch(content.html, '<script', kind)
    t.match(content.text, '<script>', kind)

    const envelope = {
      id: 'cs_secret',
      to: { name: text, address: 'kim@example.org' },
      content: { ...content, subject: text },
    }
    const { from, replyTo, to, subject, messageId } = toMailOptions(
      envelope,
      { host: '', from: 'a@example.org' },
      settings,
    )
    t.notMatch(JSON.stringify([from, replyTo, to, subject, messageId]), /\\[rn]|cs_secret/)
  }

  t.notMatch(render({ record: { ...record, orderUrl: 'javascript:x' } }).html, 'href')
})

t.test("dates are in the shop's time zone and the buyer's language, and a test order says so", async t => {
  t.match(render({}).text, 'placed on March 16, 2027')

  for (const kind of emailKinds) {
    const testOrder = { ...order, payment: { ...order.payment, isTest: true } }
    const email = render({ kind, order: testOrder, record: createSampleBuyer('de') })
    assertShape(
      t,
      email,
      { subject: /^\[Test\] (Ihre?|Eine Nachricht) /, text: /Testbestellung/, html: /Testbestellung/ },
      kind,
    )
  }
})

t.test('tax that Stripe adds to the price is a line of its own, and replaces the note on VAT', async t => {
  const taxed = { ...order, extras: [{ title: 'Tax', price: 2 }], payment: { ...order.payment, amount: 27, tax: 2 } }

  t.match(render({ order: taxed }).text, 'Tax: €2.00\nTotal: €27.00')
  t.notMatch(render({ order: taxed }).text, 'VAT')
  t.match(render({ kind: 'received', settings: { ...defaultSettings, stripeTax: 'exclusive' } }).text, 'Plus the tax')
})

const smallBusiness = { ...defaultSettings, taxNote: 'small-business-de' } as const

t.test('without tax from Stripe, the tax wording follows the settings', async t => {
  t.match(render({}).text, 'Prices include VAT.')
  t.match(render({ settings: { ...defaultSettings, hasVAT: false } }).text, 'No VAT is charged.')
  t.match(render({ settings: smallBusiness }).text, '§ 19 UStG')
  t.match(render({ settings: { ...defaultSettings, taxNote: 'custom', taxText: '<GST>' } }).html, '&#60;GST&#62;')
  t.notMatch(render({ settings: { ...defaultSettings, taxNote: 'none' } }).text, 'VAT')
})

t.test('tax that Stripe found in the price is named, whatever the settings say', async t => {
  const withIncludedTax = { ...order, payment: { ...order.payment, amount: 25, tax: 4 } }
  t.match(render({ settings: smallBusiness, order: withIncludedTax }).text, 'Includes €4.00 tax.')

  const inclusive = { ...defaultSettings, stripeTax: 'inclusive' } as const
  const custom = { ...inclusive, taxNote: 'custom', taxText: 'VAT ID ES1.' } as const
  t.match(render({ settings: custom, order: withIncludedTax }).text, 'Includes €4.00 tax. VAT ID ES1.')
  t.notMatch(render({ settings: inclusive }).text, 'VAT', 'Stripe Tax found none')
})

t.test('a new dollar store mentions neither VAT nor withdrawal, and says USD to a Canadian', async t => {
  const address = { line1: '1 Main St', line2: null, postal_code: null, city: null, state: null }
  const renderFor = (country: string, settings = newStoreSettings) => {
    const buyer = { name: 'Kim', email: null, phone: null, address: { ...address, country } }
    const record = { ...createSampleBuyer('en'), buyer, orderUrl: 'https://example.org/order?paid=cs_1' }
    return render({ settings, currency: 'USD', record }).text
  }

  t.notMatch(renderFor('US'), /VAT|withdraw|USD/i)
  t.match(renderFor('US'), /Total: \$\d/)
  t.match(renderFor('CA'), /Total: USD\s\d/)

  const shipsToFrance = { ...newStoreSettings, delivery: [{ title: 'Post', countries: ['FR'], price: 9 }] }
  t.match(renderFor('FR', shipsToFrance), /Right of withdrawal.*#withdraw/is)
  t.notMatch(renderFor('FR', shipsToFrance), 'VAT')
  t.match(renderFor('US', defaultSettings), /Prices include VAT.*Right of withdrawal.*#withdraw/is, 'an older store')
})

t.test('a French email has a no-break space before every colon', async t => {
  const record = createSampleBuyer('fr')

  for (const kind of emailKinds) t.notMatch(render({ kind, record }).text, /[^\u00a0]:\s/, kind)
  t.match(render({ record }).text, 'Total\u00a0: 25,00\u00a0€')
})

t.test("the titles that the admin suggests are in the buyer's language, and the seller's own stay", async t => {
  const pages = ['Impressum', 'Our story', 'Terms', 'AGB'].map(title => ({ title, text: 'Text' }))
  const settings = { ...defaultSettings, pages, delivery: [{ title: 'Local pickup', countries: [], price: 0 }] }
  const pickup = createSampleOrder('pickup', settings, 'EUR', now)
  const { text } = render({ order: pickup, settings, record: createSampleBuyer('es') })

  t.notMatch(text, /Local pickup|Impressum/)
  t.match(text, 'Recogida en persona: 0,00')
  t.match(text, /Aviso legal: \S+policies\/impressum\?lang=es\nOur story: .*\nTerms: .*\nAGB: /)
})

t.test('if a debit arrives after a withdrawal, the confirmation says that the withdrawal still counts', async t => {
  const payment = { ...order.payment, refunded: 0, withdrawnAt: '2027-03-16T09:00:00.000Z' }
  const reminder = /You have withdrawn from the contract for order #1001.*March 16, 2027.*in touch about your refund/

  t.match(render({ order: { ...order, payment } }).text, reminder)
  t.notMatch(
    render({ order: { ...order, payment: { ...payment, withdrawalResolvedAt: payment.withdrawnAt } } }).text,
    'You have withdrawn',
  )
  t.notMatch(render({}).text, 'You have withdrawn')
})

t.test("the withdrawal link leads to the storefront, even if the order's page is on another website", async t => {
  const record = { ...createSampleBuyer('en'), orderUrl: 'https://band.example/thanks?paid=cs_1' }
  const { text } = render({ record, shopUrl: 'https://shop.example/merch/' })

  t.match(text, 'Withdraw from contract: https://shop.example/merch/order?paid=cs_1#withdraw')
})

t.test("an email has the store's readable accent and header image, and links to its policy pages", async t => {
  const createHeader = (size: number) => ({ contentType: 'image/jpeg', bytes: Buffer.alloc(size) })
  const settings = { ...defaultSettings, pages: [{ title: 'Legal notice', text: 'Example Band' }] }
  const record = { ...createSampleBuyer('en'), orderUrl: 'https://example.org/merch/order?paid=cs_1' }

  const email = render({ settings, record }, { accentColor: '#ffff00', header: createHeader(1000) })
  assertShape(t, email, { html: /src="cid:header"/, images: [{ cid: 'header' }] })
  t.match(email.html, /background: #6\w6\w00; color: #fff/)
  t.match(email.text, 'Legal notice: https://example.org/merch/policies/legal-notice?lang=en\n')

  const inFrench = render({ settings, record: { ...record, language: 'fr' } })
  t.match(inFrench.text, 'https://example.org/merch/policies/legal-notice?lang=fr\n')

  const withHugeHeader = render({}, { header: createHeader(2_000_000) })
  t.strictSame([withHugeHeader.images, withHugeHeader.html.includes('cid:')], [[], false])
})

t.test('an email begins with the logo and the name as Branding says, on a dark backing in a dark store', async t => {
  const png = { contentType: 'image/png', bytes: Buffer.alloc(10) }
  const readMasthead = async (showsName: boolean, appearance: EmailBrand['appearance'], logo: EmailBrand['logo']) => {
    const composer = new EmailComposer({
      account: { settings: { ...defaultSettings, name: 'Kiln "K"', showsName, appearance } },
      brandImages: { read: async () => logo },
      publicUrl: {},
    } as unknown as EmailComposerDeps)
    const { html } = await composer.composeTest()
    const masthead = html.split('\n').find(line => line.includes('Kiln')) ?? ''

    return {
      alt: /alt="(.*?)"/.exec(masthead)?.[1],
      text: masthead.replaceAll(/<.*?>/g, '').trim(),
      backing: /background: (#\w+)/.exec(masthead)?.[1],
    }
  }
  const name = 'Kiln &#34;K&#34;'

  t.strictSame(await readMasthead(true, 'light', png), { alt: '', text: name, backing: undefined })
  t.strictSame(await readMasthead(false, 'auto', png), { alt: name, text: '', backing: undefined })
  t.strictSame(await readMasthead(true, 'dark', png), { alt: '', text: name, backing: '#131516' })
  t.strictSame(await readMasthead(false, 'dark', png), { alt: name, text: '', backing: '#131516' })
  t.strictSame(await readMasthead(false, 'dark', null), { alt: undefined, text: name, backing: undefined })
})

t.test("an email ends with the store's name, because a logo on its own may be white", async t => {
  const logo = { contentType: 'image/png', bytes: Buffer.alloc(10) }
  const { html } = render({}, { name: 'Kiln', logo, showsName: false, appearance: 'auto' })

  t.strictSame(html.match(/>Kiln<\w*/g), ['>Kiln<br'])
})

const renderPolicy = (text: string) => render({ settings: { ...defaultSettings, pages: [{ title: 'Terms', text }] } })

t.test('each paragraph of a message or a policy runs in the direction of its own language', async t => {
  const text = 'Hello Ann,\r\n\nمرحبا!\nשלום!'
  const expected = ['Hello Ann,', '<br>', 'مرحبا!', 'שלום!'].map(html => `<div dir="auto">${html}</div>`).join('\n')

  t.match(render({ kind: 'message', messageText: text }).html, expected)
  t.match(renderPolicy(text).html, '<p dir="auto">Hello Ann,</p>\n<p dir="auto">مرحبا!<br>\nשלום!</p>')
})

t.test("a policy's Markdown is formatted as on its page, and its HTML stays text", async t => {
  const policy = [
    '# Returns',
    'Within **14 days**, [write](mailto:a@example.org?subject=a&body=b) <b>us</b>. [No](javascript:x)',
    '3. Pack\n5. Send',
  ].join('\n\n')
  const { html, text } = renderPolicy(policy)

  t.strictSame(
    html
      .match(/<b>Terms<\/b><div.*?>(.*?)<\/div>/s)?.[1]
      ?.replaceAll(/ style=".*?"/g, '')
      .split('\n'),
    [
      '<h2 dir="auto">Returns</h2>',
      '<p dir="auto">Within <strong>14 days</strong>, <a href="mailto:a@example.org?subject=a&#38;body=b">write</a> &#60;b&#62;us&#60;/b&#62;. [No](javascript:x)</p>',
      '<ol start="3" dir="auto"><li value="3">Pack</li><li value="5">Send</li></ol>',
    ],
  )
  t.ok(text.endsWith(`Terms\n\n${policy}\n`), 'the plain text keeps the URLs and numbers')
})

t.test("the tracking link has the destination if the carrier needs it, like the order page's", async t => {
  const shipped = { ...order, tracking: { carrier: 'PostNL', code: '3SABCD1234567' } }
  t.match(render({ kind: 'shipped', order: shipped }).text, '3SABCD1234567-DE-10115')
})

t.test('a cancellation email promises a refund only for a pending debit or a pending refund', async t => {
  const debit = { ...order, payment: { ...order.payment, status: 'processing' as const } }

  t.match(render({ kind: 'canceled' }).text, /We canceled order #1001.*T-Shirt/s)
  t.notMatch(render({ kind: 'canceled' }).text, 'refund')
  t.match(render({ kind: 'canceled', order: debit }).text, 'we’ll refund it')

  const refunding = { ...order, payment: { ...order.payment, pendingRefunds: 12 } }
  t.match(render({ kind: 'canceled', order: refunding }).text, 'A refund of €12.00 is being processed.')
})

t.test("a partial refund's email lists all returns so far, without prices", async t => {
  const lines = [...order.lines, { name: 'LP', title: 'Limestone', quantity: 3, returned: 2, price: 20 }]
  const { text } = render({ kind: 'refunded', refund: { amount: 5, total: 5 }, order: { ...order, lines } })

  t.match(text, /Items returned or removed so far\W+Limestone\W+Qty 2/i)
  t.notMatch(text, 'T-Shirt')
  t.strictSame(text.match(/€[\d.]+/g), ['€5.00'])
  t.notMatch(render({ kind: 'refunded' }).text, /so far/i, 'nothing was returned')
})

t.test("a canceled order's refund email names all of its items", async t => {
  const lines = [
    { name: 'MUG', title: 'Mug', quantity: 1, returned: 0, price: 30 },
    { name: 'LP', title: 'Limestone', quantity: 3, returned: 2, price: 20 },
  ]
  const { text } = render({ kind: 'refunded', order: { ...order, lines, state: 'cancelled' } })

  t.match(text, /The order is canceled\.\W+Order summary\W+Mug\W+Qty 1\W+30\.00\W+Limestone\W+Qty 3\W+60\.00/)
  t.notMatch(text, /so far/i)
})

t.test('only the list of what is in the package leaves out an item that needs no shipping', async t => {
  const lines = [...order.lines, { name: 'SEAT', title: 'Workshop seat', quantity: 1, returned: 0, price: 65 }]
  const input = { order: { ...order, lines }, needsShipping: (sku: string) => sku !== 'SEAT' }

  t.match(render({ ...input, kind: 'shipped' }).text, /Items shipped\W+T-Shirt/)
  t.notMatch(render({ ...input, kind: 'shipped' }).text, 'Workshop seat')
  t.match(render({ ...input, kind: 'confirmation' }).text, 'Workshop seat')
})

t.test("the seller's digest neither lists nor counts canceled orders", async t => {
  const composer = new EmailComposer({
    account: { settings: defaultSettings, currency: 'EUR' },
    orders: {
      findWithPayment: async (number: number) => ({ ...order, number, state: number % 2 ? 'placed' : 'cancelled' }),
    },
    brandImages: { read: async () => null },
    publicUrl: {},
  } as unknown as EmailComposerDeps)
  const digest = await composer.composeNewOrders(Array.from({ length: 120 }, (_, index) => index + 1))

  assertShape(t, digest, { subject: '60 new orders', text: /#1 .*#3 .*And 10 more/s })
  t.notMatch(digest?.text, '#2 ')
  t.equal(await composer.composeNewOrders([2]), null)
})

t.test("the seller's digest says to pack only the orders that are waiting to ship", async t => {
  const [parcel, tickets, moreTickets] = [1, 2, 3]
  const composer = new EmailComposer({
    account: { settings: defaultSettings, currency: 'EUR' },
    orders: {
      findWithPayment: async (number: number) => ({ ...order, number, packed: number === parcel ? false : undefined }),
    },
    brandImages: { read: async () => null },
    publicUrl: { adminUrl: 'https://example.org/shop' },
  } as unknown as EmailComposerDeps)
  const readDigest = async (...numbers: number[]) => (await composer.composeNewOrders(numbers))?.text

  t.match(await readDigest(parcel), /Go to Ship in your admin to pack it\..*shop#ship/s)
  t.match(await readDigest(parcel, tickets, moreTickets), 'Go to Ship in your admin to pack 1 of them.')
  t.match(await readDigest(tickets), /There is nothing to pack\. Go to Orders in your admin to see it\..*shop#orders/s)
  t.notMatch(await readDigest(tickets, moreTickets), /ship/i)
})

t.test('a new kind of alert is due at once, more of one kind wait, and none is repeated', async t => {
  const createAlert = (kind: Alert['kind'], order: number): Alert => ({ kind, order, since: '', message: '' })
  const [first, second, dispute] = [
    createAlert('withdrawal', 1),
    createAlert('withdrawal', 2),
    createAlert('dispute', 3),
  ]
  const notices = markAlertsSent({ known: {}, sentAt: {} }, [first], now)
  const later = now + digestIntervalMs

  t.strictSame(findDueAlerts(notices, [first, second, dispute], now + 1), [dispute])
  t.strictSame(findDueAlerts(notices, [first, second], later), [second])

  const gone = observeAlerts(notices, [], now)
  t.strictSame(findDueAlerts(observeAlerts(gone, [first], later), [first], later), [], 'it only flickered')

  const tomorrow = now + 86_400_000
  t.strictSame(findDueAlerts(observeAlerts(gone, [first], tomorrow), [first], tomorrow), [first], 'it came back')
})

t.test('a lasting alert is repeated every week if it endangers data', async t => {
  const weekMs = 7 * 86_400_000
  const alerts = (['backup-failed', 'dispute'] as const).map(kind => ({ kind, since: '', message: '' }))
  const notices = markAlertsSent({ known: {}, sentAt: {} }, alerts, now)
  t.strictSame(findDueAlerts(notices, alerts, now + weekMs - 1), [])
  t.strictSame(findDueAlerts(notices, alerts, now - weekMs), [alerts[0]], 'the clock was set back')

  const due = findDueAlerts(notices, alerts, now + weekMs)
  const reminded = markAlertsSent(notices, due, now + weekMs)
  t.strictSame(due, [alerts[0]])
  t.strictSame(findDueAlerts(reminded, alerts, now + 2 * weekMs - 1), [])
  t.strictSame(findDueAlerts(reminded, alerts, now + 2 * weekMs), due)
})

t.test("new alerts of the same kind don't put off the reminder of a lasting one", async t => {
  const sixDaysMs = 6 * 86_400_000
  const lasting = { kind: 'backup-failed', subject: 'bucket', since: '', message: '' } as const
  const alerts = [lasting, { ...lasting, subject: 'disk' }]
  const notices = markAlertsSent({ known: {}, sentAt: {} }, [lasting], now)

  t.strictSame(findDueAlerts(notices, alerts, now + 1), [])
  t.strictSame(findDueAlerts(notices, alerts, now + sixDaysMs), alerts)
})

t.test('an amount in forints shows decimals only if it has any', async t => {
  const lines = [{ name: 'LP', quantity: 1, price: 4990, returned: 0 }]
  const { text } = render({
    currency: 'HUF',
    order: { ...order, lines, extras: [{ title: 'Discount', price: -748.5 }] },
  })

  t.match(text, /HUF\s4,990$/m)
  t.match(text, /HUF\s748\.50$/m)
})

t.test('a refund email lists the size that came back, and not the one that was paid for', async t => {
  const lines = ['Tee - M', 'Cap'].map(name => ({ name, quantity: 1, price: 30, returned: 1 }))
  const replacement = {
    ...order,
    number: 1002,
    packed: true,
    lines: [{ name: 'TEE-L', title: 'Tee - L', quantity: 1, price: 0, returned: 1 }],
    replaces: { order: 1001, items: [{ from: 1001, sku: 'Tee - M', back: 1 }] },
  }
  const listItems = (replacements: (typeof replacement)[]) =>
    render({ kind: 'refunded', order: { ...order, packed: true, lines }, replacements }).text.match(/Tee - .|Cap/g)

  t.strictSame(listItems([]), ['Tee - M', 'Cap'])
  t.strictSame(listItems([replacement]), ['Tee - L', 'Cap'])

  // A canceled order's emails repeat what was paid for, and don't say that it came back.
  for (const kind of ['canceled', 'refunded'] as const) {
    const canceled = { ...order, state: 'cancelled' as const, packed: true, lines }
    const { text } = render({ kind, order: canceled, replacements: [replacement] })
    t.strictSame(text.toLowerCase().match(/order summary|returned|tee - ./g), ['order summary', 'tee - m'])
  }
})
