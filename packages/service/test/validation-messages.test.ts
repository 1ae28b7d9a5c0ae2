import { BasketRequest, BuyerChange, EventId, OrderChange, OrderRequest, StoreChange } from '@bazaar/contract'
import t from 'tap'
import Type, { type TSchema } from 'typebox'
import { createRequestValidator } from '../src/validation.ts'

const line = { name: 'Tux', quantity: 1 }
const mail = { host: 'mail.example', from: 'shop@example.com' }

function explain(schema: TSchema, body: unknown): string | null {
  const result = createRequestValidator(schema, 'body')(body)
  return result === true ? null : result.error.message
}

t.test('a value of the wrong type is told the right type', async t => {
  const cases: [TSchema, body: unknown, message: string][] = [
    [OrderRequest, { ...line, quantity: '1' }, 'quantity must be a whole number 1..1000000, got "1"'],
    [OrderRequest, { ...line, quantity: null }, 'quantity must be a whole number 1..1000000, got null'],
    [OrderRequest, { ...line, price: '9.50' }, 'price must be a number 0..99999999, got "9.50"'],
    [OrderRequest, { ...line, data: { size: 9 } }, 'data.size must be a string, got 9'],
    [BasketRequest, { lines: {} }, 'lines must be an array, got {}'],
    [OrderChange, { packed: 'true' }, 'packed must be true or false, got "true"'],
    [OrderChange, { refundMethod: 1 }, 'refundMethod must be "cash" or "card" or "other", got 1'],
    [BuyerChange, { address: 'Berlin' }, 'address must be an object or null, got "Berlin"'],
  ]
  for (const [schema, body, message] of cases) t.equal(explain(schema, body), message)
})

t.test("a value of the wrong type is also told the schema's hint, without repeating the type", async t => {
  const cases: [TSchema, body: unknown, message: string][] = [
    [EventId, 'x', 'body must be a whole number (an event ID), got "x"'],
    [
      OrderRequest,
      { ...line, reference: 1001 },
      'reference must be a string (1–255 characters without control characters), got 1001',
    ],
    [OrderRequest, { ...line, data: [] }, 'data must be an object with at most 20 strings, got []'],
    [
      BuyerChange,
      { address: { country: 49 } },
      'address.country must be a string (a two-letter country code, such as DE, or null), got 49',
    ],
    [
      Type.Union([Type.Literal('a'), Type.Null()], { expected: '"a" or null: a mode' }),
      1,
      'body must be "a" or null: a mode, got 1',
    ],
  ]
  for (const [schema, body, message] of cases) t.equal(explain(schema, body), message)
})

t.test('a value of the right type is told the rule', async t => {
  t.equal(explain(OrderRequest, { ...line, quantity: 0 }), 'quantity must be 1..1000000, got 0')
  t.equal(
    explain(BuyerChange, { address: { country: 'Peru' } }),
    'address.country must be a two-letter country code, such as DE, or null, got "Peru"',
  )
})

t.test('a mistake inside a secret is named without its value or length', async t => {
  const explainMail = (change: object) => explain(StoreChange, { mail: { ...mail, ...change } })
  t.equal(explainMail({ password: 123456 }), 'mail.password must be a string (one line of text)')
  t.equal(explainMail({ password: 'x'.repeat(1001) }), 'mail.password is too long: it may have at most 1000 characters')
  t.equal(explainMail({ pass: 'secret' }), 'mail.pass is not a known field')
})

t.test('a missing field is named together with up to three unknown ones', async t => {
  const missing = 'quantity is missing: it must be a whole number 1..1000000'
  t.equal(explain(OrderRequest, { name: 'Tux' }), missing)
  t.equal(explain(OrderRequest, { name: 'Tux', qty: 1 }), `${missing}; qty is not a known field`)
  t.equal(
    explain(BasketRequest, { lines: [line, { name: 'Fox', qty: 1 }] }),
    `lines.1.${missing}; lines.1.qty is not a known field`,
  )
  t.equal(
    explain(OrderRequest, { name: 'Tux', constructor: 1, 'a b': 1, c: 1, d: 1 }),
    `${missing}; constructor, "a b", c are not known fields`,
  )
  t.equal(
    explain(StoreChange, { mail: { host: mail.host, sender: mail.from } }),
    'mail.from is missing: it must be an email address; mail.sender is not a known field',
  )
})

t.test("other fields aren't blamed where they're allowed", async t => {
  t.equal(explain(Type.Object({ id: Type.String() }), { other: 1 }), 'id is missing: it must be a string')
})

t.test('a data key that is too long or empty is told the rule', async t => {
  const rule = 'each key of data must be 1–64 characters without control characters'
  const key = 'k'.repeat(65)

  t.equal(explain(OrderRequest, { ...line, data: { [key]: 'yes' } }), `${rule}, got "${key}"`)
  t.equal(explain(OrderChange, { data: { '': null } }), `${rule}, got ""`)
  t.equal(explain(OrderChange, { data: { ['🦊'.repeat(64)]: 'yes' } }), null)
})
