import t from 'tap'
import {
  type CartAdmission,
  type CartTicket,
  ReservationLimits,
} from '../../../../src/features/online-store/checkout/reservation-limits.ts'

const minuteMs = 60_000
const tooMany = { reason: 'TOO_MANY_REQUESTS' }

const cartOf = (name: string, quantity = 1) => ({ lines: [{ name, quantity }] })

function setUp() {
  const clock = { now: 0 }
  const limits = new ReservationLimits(() => clock.now)
  const defaults = { network: 'home', maxItemsPerProduct: 10, paymentWindowMs: 15 * minuteMs, replaces: null }
  let cartCount = 0

  const admit = (admission: Partial<CartAdmission> & Pick<CartAdmission, 'lines'>) =>
    limits.admit({ id: `cart ${++cartCount}`, ...defaults, ...admission }) as CartTicket

  /** Reserves the last LP, as order 1. */
  const reserveLastItem = () => {
    const ticket = admit(cartOf('LP'))
    limits.attach(ticket, 1)
    ticket.soldOutProducts.add([...ticket.quantities.keys()][0] ?? '')
    return ticket
  }

  return { clock, limits, admit, reserveLastItem }
}

t.test('a network has at most 12 carts, which count before their orders exist', async t => {
  const { limits, admit } = setUp()
  const first = admit({ id: 'first', ...cartOf('LP') })
  for (let index = 0; index < 11; index++) admit(cartOf(`CD-${index}`))

  t.throws(() => admit(cartOf('Poster')), tooMany)
  t.equal(admit({ id: 'first', ...cartOf('LP') }), first, 'a retry is no new cart')
  t.ok(admit({ network: 'school', ...cartOf('Poster') }))

  limits.release(first)
  t.ok(admit(cartOf('Poster')))
})

t.test("a product's items add up over lines, spellings and carts", async t => {
  const { admit } = setUp()
  t.throws(() => admit({ lines: [...cartOf('Caf\u00e9', 6).lines, ...cartOf('Cafe\u0301', 5).lines] }), {
    reason: 'INVALID',
  })

  admit(cartOf('constructor', 6))
  t.throws(() => admit(cartOf('constructor', 5)), tooMany)
  t.ok(admit(cartOf('constructor', 4)))
})

t.test('without a network, only the cart itself is limited', async t => {
  const { admit } = setUp()
  for (let index = 0; index < 20; index++) t.equal(admit({ network: '', ...cartOf('LP', 10) }), null)
  t.throws(() => admit({ network: '', ...cartOf('LP', 11) }), { reason: 'INVALID' })
})

t.test('a replacement takes the place and the deadline of the earlier cart', async t => {
  const { clock, limits, admit } = setUp()
  limits.attach(admit(cartOf('LP', 10)), 1)

  clock.now = 5 * minuteMs
  const replacement = admit({ replaces: 1, ...cartOf('LP', 10) })
  t.throws(() => admit({ replaces: 1, ...cartOf('LP', 10) }), tooMany, 'a cart is replaced only once')

  limits.attach(replacement, 2)
  t.strictSame(limits.tickets, [replacement])
  t.equal(replacement.deadline, 15 * minuteMs)
})

t.test('a network that abandons a sold-out product waits as long as it held it', async t => {
  const { clock, limits, admit, reserveLastItem } = setUp()
  const ticket = reserveLastItem()

  clock.now = 15 * minuteMs
  t.throws(() => admit(cartOf('LP')), tooMany, 'from the deadline on')
  t.throws(() => admit({ replaces: 1, ...cartOf('LP') }), tooMany, 'also as a replacement')

  limits.abandon(ticket)
  t.throws(() => admit(cartOf('LP')), { message: 'try again in 15 minutes' })
  t.ok(admit(cartOf('CD')))
  t.ok(admit({ network: 'school', ...cartOf('LP') }))

  clock.now = 30 * minuteMs
  t.ok(admit(cartOf('LP')))
})

t.test('paying or replacing a cart causes no wait, but abandoning its replacement does', async t => {
  const paying = setUp()
  paying.limits.release(paying.reserveLastItem())
  t.ok(paying.admit(cartOf('LP')))

  const { clock, limits, admit, reserveLastItem } = setUp()
  const replaced = reserveLastItem()
  clock.now = 10 * minuteMs
  const replacement = admit({ replaces: 1, ...cartOf('CD') })
  limits.abandon(replaced)
  limits.attach(replacement, 2)
  t.ok(admit(cartOf('LP')))

  limits.abandon(replacement)
  t.throws(() => admit(cartOf('LP')), { message: 'try again in 10 minutes' })
})

t.test('beyond 10,000 waiting periods, the oldest is forgotten', async t => {
  const { clock, limits, admit } = setUp()
  const tickets = Array.from({ length: 10_001 }, (_, index) => admit({ network: `net ${index}`, ...cartOf('LP') }))

  clock.now = 15 * minuteMs
  for (const ticket of tickets) {
    ticket.soldOutProducts.add('LP')
    limits.abandon(ticket)
  }

  t.ok(admit({ network: 'net 0', ...cartOf('LP') }))
  t.throws(() => admit({ network: 'net 1', ...cartOf('LP') }), tooMany)
})

t.test("a cart can be changed for as long as it can be paid, but a retry or a change doesn't extend that", async t => {
  const { clock, limits, admit, reserveLastItem } = setUp()
  const ticket = reserveLastItem()
  for (clock.now of [2 * minuteMs, 10 * minuteMs]) limits.beginPayment(ticket, 15 * minuteMs)

  clock.now = 16 * minuteMs
  const changed = admit({ replaces: 1, ...cartOf('LP') })
  limits.beginPayment(changed, 15 * minuteMs)
  t.strictSame([changed.replaces, changed.deadline], [ticket, 17 * minuteMs])
})
