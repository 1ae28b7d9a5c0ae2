import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startCluster } from '@bazaar/cluster'
import type { OrderDetails } from '@bazaar/contract'
import type { BrowserContextOptions, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { browserErrors, launchBrowser, openPage } from '../support/browser.ts'
import { waitFor } from '../support/wait.ts'

/** Movements of the hand on a working day, by an owner, two packers and somebody at the counter: none of them does what nobody meant. */
const products = [
  { name: '4006381333931', title: 'Kite', price: 12, quantity: 500 },
  { name: 'MUG', title: 'Mug, red', price: 8.5, quantity: 500 },
  { name: 'FOX', title: 'Fox shirt, M', price: 25, quantity: 500 },
]

const data = mkdtempSync(join(tmpdir(), 'bazaar-day-'))
t.teardown(() => rmSync(data, { recursive: true, force: true }))
const browser = await launchBrowser()
const cluster = await startCluster({ data, products, currency: 'EUR', restock: 0, orders: 'open' })
t.teardown(() => cluster.stop())
const address = `${cluster.url}/#token=${cluster.adminToken}`
const open = (t: Pick<Test, 'teardown'>, options?: BrowserContextOptions): Promise<Page> =>
  openPage(t, browser, address, options)
const phone = { viewport: { width: 390, height: 800 }, hasTouch: true }
const owner = await open(t)
const isSoak = process.env.BAZAAR_SOAK !== undefined

/** The checkout, and whoever wants to know what the shop really has. */
async function ask<T = OrderDetails>(method: string, path: string, body?: object): Promise<T> {
  const headers = { authorization: `Bearer ${cluster.adminToken}`, 'content-type': 'application/json' }
  const response = await fetch(cluster.url + path, { method, headers, ...(body && { body: JSON.stringify(body) }) })
  const answer = (await response.json()) as { data: T }
  if (!response.ok) throw new Error(JSON.stringify(answer))

  return answer.data
}

const order = (reference: string, more: object = {}) =>
  ask('POST', '/orders', { lines: [{ name: 'MUG', quantity: 2 }], reference, packed: false, ...more })
const read = (number: number) => ask('GET', `/orders/${number}`)
const view = (page: Page, name: string | RegExp) => page.getByRole('navigation').getByRole('link', { name }).click()
const panelOf = (page: Page) => page.getByRole('complementary')
const show = (place: string) => owner.goto(`${cluster.url}/#${place}`)
const priceOf = async (name: string) => (await ask<{ price: number }>('GET', `/products/${name}`)).price
const rowOf = (text: string) => owner.getByRole('row').filter({ hasText: text })

/** Each story begins with nothing to pack. */
t.beforeEach(async () => {
  const waiting = await ask<OrderDetails[]>('GET', '/orders?packed=false&limit=1000')
  await Promise.all(waiting.map(({ number }) => ask('PATCH', `/orders/${number}`, { packed: true })))
})

/** Clicks a button, and again on the same spot once another one has come there. */
async function clickTwice(page: Page, name: string, next: string): Promise<void> {
  const button = panelOf(page).getByRole('button', { name, exact: true })
  const { x, y } = (await button.boundingBox()) ?? { x: 0, y: 0 }
  await button.click({ position: { x: 20, y: 15 } })
  await panelOf(page).getByRole('button', { name: next, exact: true }).waitFor()
  await page.mouse.click(x + 22, y + 15)
}

t.test('a second click does not hit the button that the first one has brought', async t => {
  const { number } = await order('TWICE', { hold: 900 })
  await show(`orders/${number}`)
  const sent: unknown[] = []
  owner.on('request', request => request.method() === 'PATCH' && sent.push(request.postDataJSON()))
  await clickTwice(owner, 'Mark as paid', 'Packed')
  t.match(await read(number), { state: 'placed' })
  t.same(sent, [{ state: 'placed' }])

  await clickTwice(owner, 'Packed', 'Not packed yet')
  t.match(await read(number), { packed: true })
  t.same(sent, [{ state: 'placed' }, { packed: true }])
})

/** Types a code and Enter as fast as a scanner does, however busy this machine is. */
const scan = (page: Page, code: string) =>
  page.evaluate(`{ const timeStamp = { value: performance.now() }
  for (const key of [...${JSON.stringify(code)}, 'Enter']) {
    const field = document.activeElement
    const event = new KeyboardEvent('keydown', { key, bubbles: true, cancelable: true })
    const isTaken = field.dispatchEvent(Object.defineProperty(event, 'timeStamp', timeStamp))
    if (!isTaken || key === 'Enter' || !field.matches('input')) continue
    field.value += key
    field.dispatchEvent(new InputEvent('input', { bubbles: true }))
  } }`)

const orderOn = async (page: Page): Promise<number> => {
  const heading = page.getByRole('heading', { name: /^Order \d+$/ })
  return Number((await heading.textContent())?.slice(6))
}

t.test('two phones with one token never show the same order, and one that is silent loses it', async t => {
  const numbers = []
  for (const reference of ['A-1', 'A-2', 'A-3']) numbers.push((await order(reference)).number)
  const [anna, ben] = await Promise.all([open(t, phone), open(t, phone)])
  await Promise.all([view(anna, /^Pack/), view(ben, /^Pack/)])

  const shown = [await orderOn(anna), await orderOn(ben)]
  t.same([...shown].sort(), numbers.slice(0, 2))

  // The shop's clock is eleven minutes ahead for whoever signs in now.
  const late = await openPage(t, browser, cluster.url, phone)
  await late.route('**/page/shop', async route => {
    const response = await route.fetch()
    const { data } = (await response.json()) as { data: { now: number } }
    await route.fulfill({ response, json: { data: { ...data, now: data.now + 660_000 } } })
  })
  await late.goto(address)
  await view(late, /^Pack/)
  t.equal(await orderOn(late), numbers[0])

  await late.getByText('owner began with this order. Look for what is packed already.').waitFor()
  const first = shown[0] === numbers[0] ? anna : ben
  await first.getByText('owner has gone on with this order.').waitFor()
  await first.getByRole('button', { name: 'Next order' }).click()
  await waitFor('the third order', async () => (await orderOn(first)) === numbers[2])

  await scan(first, 'fox')
  await first.getByText(`Fox shirt, M does not belong in order ${numbers[2]}.`).waitFor()
  await scan(first, 'MUG')
  await first.getByRole('button', { name: '1 unit to tick' }).waitFor()
  await scan(first, 'MUG')
  await first.getByRole('button', { name: 'Packed, next order' }).waitFor()
  await scan(first, 'MUG')
  await first.getByText('Enough of Mug, red: put this one back.').waitFor()
  await first.getByRole('button', { name: 'Packed, next order' }).click()
  await first.getByRole('heading', { name: 'Others pack the rest.' }).waitFor()

  // What one does not find, nobody has to look for.
  await late.getByRole('button', { name: 'Mug, red is missing' }).click()
  await first.getByText('Mug, red is missing.').first().waitFor()

  // Otherwise both phones would wait for the order, and either might be faster.
  await late.getByRole('heading', { name: 'The rest has to wait.' }).waitFor()
  await late.close()
  await first.getByRole('button', { name: 'It is there again' }).click()
  t.equal(await orderOn(first), numbers[0])
})

t.test('a phone that loads the page anew still has its order and its ticks', async t => {
  const { number } = await order('CALL')
  const packer = await open(t, phone)
  await view(packer, /^Pack/)
  await packer.getByLabel('Mug, red, 1 of 2').check()
  await packer.reload()
  t.equal(await orderOn(packer), number)
  t.equal(await packer.getByRole('checkbox', { checked: true }).count(), 1)
})

t.test('at the counter a scanner fills the basket, and the page says the change', async t => {
  await show('shop')
  await owner.getByRole('heading', { name: /^3 products/ }).waitFor()
  await scan(owner, '4006381333931')
  await scan(owner, '4006381333931')
  await scan(owner, '12345678')
  await owner.getByRole('heading', { name: 'No product has the code 12345678.' }).waitFor()
  await owner.getByLabel('Money given').fill('50')
  await owner.getByText('Give back €26.00.').waitFor()
  await scan(owner, 'mug')
  t.equal(await owner.getByLabel('Money given').inputValue(), '50', 'a scanned code does not land in a field')

  await owner.getByText('Give back €17.50.').waitFor()
  await owner.getByRole('button', { name: 'Paid in cash' }).click()
  await owner.getByRole('heading', { name: /^Order \d+ is paid: €32.50.$/ }).waitFor()
  await owner.getByText('Give back €17.50.').waitFor()
  await show('day')
  await rowOf('In cash').filter({ hasText: '€32.50' }).waitFor()
})

t.test('an order by telephone has a name and a note, is kept for days, and comes to be packed', async t => {
  await show('shop')
  await owner.getByRole('button', { name: 'Add Kite' }).click()
  await owner.getByText('Pay later').click()
  await owner.getByLabel('Name or number').fill('Meier')
  await owner.getByLabel('Note to the packer').fill('Ring twice')
  await owner.reload()
  await owner.getByText('Pay later').click()
  t.equal(await owner.getByLabel('Name or number').inputValue(), 'Meier', 'what was typed is there after a reload')

  await owner.getByRole('button', { name: 'Keep the order' }).click()
  await owner.getByRole('heading', { name: /^Order \d+ is kept until/ }).waitFor()
  await view(owner, 'Orders')
  await owner.getByRole('searchbox').fill('Meier')
  await rowOf('Unpaid, 7 days left').click()
  await panelOf(owner).getByRole('button', { name: 'Mark as paid' }).click()
  await view(owner, /^Pack/)
  await owner.getByRole('listitem').filter({ hasText: 'Meier' }).getByText('Ring twice').waitFor()
  await waitFor('the number in the title', async () => (await owner.title()) === '(1) Pack · Bazaar')
})

t.test('any paid order can be put on the packing list', async () => {
  const { number } = await order('PLAIN', { packed: undefined })
  await show(`orders/${number}`)
  await panelOf(owner).getByRole('button', { name: 'Have it packed' }).click()
  await owner.getByRole('heading', { name: '0 unpaid, 1 to pack.' }).waitFor()
})

t.test('an order of which everything came back does not wait to be packed', async () => {
  const { number } = await order('BACK')
  await show('pack')
  await owner.getByRole('heading', { name: '1 order to pack.' }).waitFor()
  await ask('PATCH', `/orders/${number}`, { lines: [{ name: 'MUG', returned: 2 }] })
  await owner.getByRole('heading', { name: '1 order to pack.' }).waitFor({ state: 'detached' })
  await ask('PATCH', `/orders/${number}`, { refunded: 17 })
})

t.test('what comes back is never worth more than was paid', async t => {
  const { number } = await order('VOUCHER', { extras: [{ title: 'Voucher', price: -7 }] })
  await show(`orders/${number}`)
  await owner.getByRole('button', { name: 'Something came back' }).click()
  await owner.getByLabel('Mug, red that came back').fill('2')
  t.match(await owner.getByText(/^Refund €[1-9]/).textContent(), 'Refund €10.00.')

  await owner.getByRole('button', { name: 'Take it back' }).click()
  await owner.getByRole('button', { name: 'I gave back €10.00' }).click()
  await owner.getByText('€10.00 given back in all').waitFor()
  t.match(await read(number), { refunded: 10 })
})

t.test('a row does not say “Saved.” while one of its fields is not', async t => {
  await show('products')
  await owner.getByLabel('Number on the shelf of Fox shirt, M').fill('12x')
  await owner.getByLabel('Price of Fox shirt, M').fill('26')
  const saved = owner.waitForResponse(response => response.request().method() === 'PUT')
  await owner.getByLabel('Price of Fox shirt, M').press('Enter')
  await (await saved).finished()
  await owner.evaluate('new Promise(requestAnimationFrame)')
  t.match(await rowOf('Fox shirt').getByRole('status').textContent(), 'Not saved. Type a whole number.')

  await owner.getByLabel('Number on the shelf of Fox shirt, M').press('Escape')
  await rowOf('Fox shirt').getByText('Saved. Price was 25.00.').waitFor()
})

t.test('a typed price outlives the page', async t => {
  await owner.getByLabel('Price of Kite').fill('13')
  await owner.reload()
  t.equal(await owner.getByLabel('Price of Kite').inputValue(), '13')

  await owner.getByRole('button', { name: 'Make it 13' }).click()
  await owner.getByText('Saved. Price was 12.00.').waitFor()
})

t.test('a code in a field for a price or a count is no number, even if no product has it', async () => {
  for (const [label, code, question] of [
    ['Price of Kite', '4006381333931', '4006381333931 is the code of Kite.'],
    ['Number on the shelf of Kite', '40123455', '40123455 looks like a barcode.'],
  ] as const) {
    await owner.getByLabel(label).fill(code)
    await owner.getByLabel(label).press('Enter')
    await owner.getByText(question).waitFor()
    await owner.getByLabel(label).press('Escape')
  }
})

t.test('units that are typed in a panel are still there after a look at another product', async t => {
  await owner.getByRole('link', { name: 'Kite' }).click()
  await owner.getByLabel('Units that came or went').fill('40')
  for (const title of ['Mug, red', 'Kite']) {
    await owner.getByRole('link', { name: title }).click()
    await panelOf(owner)
      .getByRole('heading', { name: /^Why there are/ })
      .waitFor()
  }

  t.equal(await owner.getByLabel('Units that came or went').inputValue(), '40')
})

t.test('the question whose price counts does not lie under the open panel', async t => {
  await owner.getByLabel('Price of Mug, red').fill('7')
  await ask('PUT', '/products/MUG', { price: 8 })
  await owner.getByLabel('Price of Mug, red').press('Enter')
  const keep = owner.getByRole('button', { name: 'Keep 8.00' })
  const [button, panel] = [await keep.boundingBox(), await panelOf(owner).boundingBox()]
  t.ok(button && panel && button.x + button.width <= panel.x, 'the last button ends before the panel begins')
  await keep.click()
})

t.test('a count outlives the page before its field is left, and a scanner opens the field of its product', async t => {
  await show('products/count')
  await owner.getByLabel('Count of Kite').fill('49')
  await owner.reload()
  t.equal(await owner.getByLabel('Count of Kite').inputValue(), '49')

  await scan(owner, 'FOX')
  await owner.getByLabel('Count of Fox shirt, M').and(owner.locator(':focus')).waitFor()
})

t.test('without a network one note tells of all changes, and nobody says that all is well', async t => {
  await show('products')
  await owner.getByLabel('Price of Kite').waitFor()
  await owner.context().setOffline(true)
  t.teardown(() => owner.context().setOffline(false))
  for (const title of ['Kite', 'Mug, red', 'Fox shirt, M']) await owner.getByLabel(`Price of ${title}`).fill('27')
  await owner.getByRole('heading').first().click()
  for (const title of ['Kite', 'Mug, red', 'Fox shirt, M']) await owner.locator('.outbox').getByText(title).waitFor()
  t.equal(await owner.locator('.outbox > *').count(), 1)

  await owner.getByRole('link', { name: 'All is well' }).waitFor({ state: 'detached', timeout: 5000 })
  await owner.context().setOffline(false)
  for (const { name } of products) await waitFor(`the price of ${name}`, async () => (await priceOf(name)) === 27)
  await owner.getByRole('link', { name: 'All is well' }).waitFor()
})

t.test('a packed order is found behind many that are not, and by the number in its reference', async () => {
  const { number } = await order('WEB-8044')
  await ask('PATCH', `/orders/${number}`, { packed: true })
  await Promise.all(Array.from({ length: 60 }, (_, at) => order(`LATE-${at}`, { packed: undefined })))
  await show('orders')
  await owner.reload()
  await rowOf('LATE-').first().waitFor()
  await owner.getByRole('button', { name: 'Packed', exact: true }).click()
  await rowOf('WEB-8044').waitFor()
  await owner.getByRole('button', { name: 'All', exact: true }).click()
  await owner.keyboard.press('/')
  await owner.keyboard.type('8044')
  await rowOf('LATE-').first().waitFor({ state: 'detached' })
  await rowOf('WEB-8044').waitFor()
  await owner.getByRole('searchbox').fill('')
})

t.test('the list of orders is printed with its orders, and without buttons', async t => {
  await order('PAPER')
  await owner.reload()
  await rowOf('PAPER').waitFor()
  await owner.emulateMedia({ media: 'print' })
  t.teardown(() => owner.emulateMedia({ media: null }))
  t.ok(await rowOf('PAPER').isVisible(), 'an order')
  t.same(await owner.getByRole('button').allTextContents(), [])
})

t.test('the sheet of an unpaid order says not to send it', async t => {
  const { number } = await order('UNPAID', { hold: 900 })
  await show(`orders/${number}`)
  await panelOf(owner).getByRole('link', { name: 'Print' }).click()
  t.match(await owner.getByRole('article').textContent(), /UNPAID.*Not paid yet\. Do not send it\./)
})

t.test('after printing, the page says which sheets somebody else has made wrong', async t => {
  const numbers = []
  for (const reference of ['P-1', 'P-2', 'P-3']) numbers.push((await order(reference)).number)
  await show('pack')
  await owner.getByRole('heading', { name: '3 orders to pack.' }).waitFor()
  await owner.evaluate('window.print = () => {}')
  await owner.getByLabel('Choose all').click()
  await owner.getByRole('link', { name: 'Print 3 sheets' }).click()
  await owner.getByRole('button', { name: 'Print' }).click()
  await owner.getByRole('link', { name: 'Back' }).click()
  await ask('PATCH', `/orders/${numbers[0]}`, { data: { note: 'Gift wrap' } })
  await ask('PATCH', `/orders/${numbers[2]}`, { state: 'cancelled' })
  await owner.getByText(`Take out 2 printed sheets, they are no longer right: ${numbers[0]}, ${numbers[2]}.`).waitFor()
  await ask('PATCH', `/orders/${numbers[2]}`, { refunded: 54 })
  await owner.getByRole('link', { name: 'List for the shelves' }).click()
  t.match(await rowOf('Mug, red').textContent(), `4${numbers[0]} (2), ${numbers[1]} (2)`, 'one walk for all parcels')
})

t.test('an invitation has no QR code that leads to this computer alone', async t => {
  await show('access/invite')
  await panelOf(owner).getByLabel('Name').fill('anna')
  await panelOf(owner).getByRole('button', { name: 'Make the link' }).click()
  await panelOf(owner).getByText('#code=').waitFor()
  t.equal(await owner.getByRole('img', { name: 'QR code' }).count(), 0)
  await owner.getByText('Only this computer reaches the shop.').waitFor()
})

t.test('a program that checks e-mails opens a link first, and does not use it up', async t => {
  const { code } = await ask<{ code: string }>('POST', '/invitations', { name: 'ben', may: ['orders'] })
  const scanner = await openPage(t, browser, `${cluster.url}/#code=${code}`)
  await scanner.getByText('Stock is live.').waitFor()
  t.equal(await scanner.getByRole('link', { name: 'Orders' }).count(), 0, 'the program is not signed in')

  const ben = await openPage(t, browser, `${cluster.url}/#code=${code}`)
  await ben.getByRole('button', { name: 'Sign in' }).click()
  await ben.getByRole('link', { name: 'Orders' }).waitFor()
  await scanner.getByRole('button', { name: 'Sign in' }).click()
  await scanner.getByText('This link was used already, or is too old.').waitFor()
})

t.test(
  'money that is owed is listed however old its order is, also if somebody cancels while the list is open',
  async t => {
    const [returned, cancelled] = [
      await order('OLD-1', { packed: undefined }),
      await order('OLD-2', { packed: undefined }),
    ]
    await ask('PATCH', `/orders/${returned.number}`, { lines: [{ name: 'MUG', returned: 1 }] })

    let left = isSoak ? 20_000 : 1001
    await ask('PUT', '/products/PIN', { price: 1, quantity: left })

    const buyer = async () => {
      while (left-- > 0) await ask('POST', '/orders', { name: 'PIN', quantity: 1 })
    }

    await Promise.all(Array.from({ length: 32 }, buyer))
    await show('day')
    await owner.reload()
    await owner.getByRole('heading', { name: 'Give back €27.00.' }).waitFor()
    await ask('PATCH', `/orders/${cancelled.number}`, { state: 'cancelled' })
    await owner.getByRole('heading', { name: 'Give back €81.00.' }).waitFor()
    t.same(
      await owner.getByRole('link', { name: /^Order \d/ }).allTextContents(),
      [cancelled, returned].map(({ number }) => `Order ${number}`),
    )
  },
)

t.test('the menu makes the page German: its file comes back in, and mistakes in a file are told in German', async t => {
  await show('products')
  await owner.getByLabel('Language').selectOption('de')
  const saved = owner.waitForEvent('download')
  await owner.getByRole('button', { name: 'Als Datei speichern' }).click()

  const file = readFileSync(await (await saved).path(), 'utf8')
  t.match(file, /;"Mug, red";27;/)

  const bring = async (text: string) => {
    await owner.evaluate("location.hash = 'start'")
    await owner
      .getByLabel('Datei auswählen')
      .setInputFiles({ name: 'a.csv', mimeType: 'text/csv', buffer: Buffer.from(text) })
  }

  await bring(file)
  await owner.getByRole('heading', { name: wordsFor('There is nothing to change.') }).waitFor()
  await bring('Artikelnummer;Bezeichnung;Preis;Farbe\nA;Tasse;3,5O;rot\nB;Teller;;blau\nC;Kanne;9;\n')
  await owner.getByText('Zeile 3: Preis fehlt').waitFor()
  await owner.getByText('Zeile 2: Preis "3,5O" ist keine Zahl').waitFor()
  t.equal(await owner.getByLabel('Farbe').locator(':checked').textContent(), 'Nicht verwendet')
})

/** The words of the German page. */
const german: Record<string, string> = JSON.parse(
  readFileSync(join(import.meta.dirname, '../../packages/web/src/languages/de.json'), 'utf8'),
)

const wordsFor = (english: string): string => german[english] ?? english

/** Packs what the phone shows, with a scanner, until nothing is left. Tells which orders those were. */
async function packAll(page: Page, isOver: () => boolean): Promise<number[]> {
  const packed: number[] = []
  while (!page.isClosed()) {
    const heading =
      (await page
        .getByRole('heading', { level: 1 })
        .textContent({ timeout: 5000 })
        .catch(() => '')) ?? ''
    const number = Number(/^Bestellung (\d+)$/.exec(heading)?.[1] ?? 0)
    if (number === 0 || packed.includes(number)) {
      if (number === 0 && isOver() && (await ask<OrderDetails[]>('GET', '/orders?packed=false')).length === 0) {
        return packed
      }

      await sleep(50)
      continue
    }

    packed.push(number)
    for (const { name, quantity } of (await read(number)).lines) {
      for (let unit = 0; unit < quantity; unit++) await scan(page, name)
    }

    await page.getByRole('button', { name: wordsFor('Packed, next order') }).click()
  }

  return packed
}

t.test(
  'a day in German: 300 orders, two packers, a scanner and 40 refunds; parcels, shelf and money agree',
  { skip: !isSoak && 'takes minutes: --soak' },
  async t => {
    const names = ['TASSE', 'TELLER', 'KANNE']
    for (const name of names) await ask('PUT', `/products/${name}`, { price: 7.5, quantity: 2000 })
    const first = (await order('ANFANG', { packed: true })).number
    const inGerman = (more: object = {}) => open(t, { locale: 'de-DE', ...more })
    const [anna, ben, counter, office] = await Promise.all([inGerman(phone), inGerman(phone), inGerman(), inGerman()])
    let isOver = false
    const packers = [anna, ben].map(async page => {
      await view(page, /^Packen/)
      return packAll(page, () => isOver)
    })

    const checkout = async () => {
      for (let at = 0; at < 240; at++) {
        const lines = names.slice(at % 3).map(name => ({ name, quantity: 1 + (at % 2) }))
        const { number } = await order(`TAG-${at}`, { lines, hold: 900 })
        await ask('PATCH', `/orders/${number}`, { state: 'placed' })
      }
    }

    const till = async () => {
      for (let at = 0; at < 60; at++) {
        await scan(counter, names[at % 3] as string)
        await counter.getByRole('button', { name: wordsFor('Paid in cash') }).click()
        await counter.getByRole('heading', { name: /^Bestellung \d+ ist bezahlt/ }).waitFor()
        await counter.getByText(wordsFor('Nothing yet. Add a product to begin.')).waitFor()
      }
    }

    await Promise.all([checkout(), till()])
    isOver = true
    const [one = [], other = []] = await Promise.all(packers)
    t.same(
      one.filter(number => other.includes(number)),
      [],
      `no order was in two hands: ${one.length} and ${other.length}`,
    )
    t.equal(one.length + other.length, 240, 'each has a parcel')

    for (const number of one.slice(0, 40)) {
      await office.evaluate(`location.hash = 'orders/${number}'`)
      const panel = panelOf(office)
      await panel.getByRole('heading', { name: `Bestellung ${number}` }).waitFor()
      await panel.getByRole('button', { name: wordsFor('Something came back') }).click()
      await panel.getByRole('spinbutton').last().fill('1')
      await panel.getByRole('button', { name: wordsFor('Take it back') }).click()
      await panel.getByRole('button', { name: wordsFor('I gave back {due}').replace('{due}', '7,50\u00a0€') }).click()
      await waitFor('the refund', async () => (await read(number)).refunded === 7.5)
    }

    const orders = await ask<OrderDetails[]>('GET', `/orders?after=${first}&limit=1000`)
    t.equal(orders.length, 300)
    for (const name of names) {
      const kept = orders.flatMap(({ lines }) => lines.filter(line => line.name === name))
      const gone = kept.reduce((sum, { quantity, returned }) => sum + quantity - returned, 0)
      t.match(await ask('GET', `/products/${name}`), { quantity: 2000 - gone, onShelf: 2000 - gone }, name)
    }

    t.equal(
      orders.reduce((sum, { refunded = 0 }) => sum + refunded, 0),
      300,
      'euros were given back',
    )
    t.ok(orders.every(({ refund, refunded = 0 }) => refund === refunded))
  },
)

t.test('the browsers had nothing to complain of', async t => {
  t.same(browserErrors, [])
})
