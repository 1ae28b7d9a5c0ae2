import { Price, strictObject } from '@bazaar/contract'
import Type, { type Static } from 'typebox'

/** The most characters on a text page of the storefront, such as the terms of sale. */
const pageLengthMax = 50_000
const pagesMax = 10
const deliveryMax = 20
const countriesMax = 250

const line = (maxLength: number) =>
  Type.String({ maxLength, pattern: '^[^\\p{Cc}\\p{Cs}]*$', description: 'one line of text' })
export const text = (maxLength: number) => Type.String({ maxLength, pattern: '^\\P{Cs}*$', description: 'text' })

const Country = Type.String({ pattern: '^[A-Z]{2}$', description: 'a code of ISO 3166, such as DE' })

const Delivery = strictObject({
  title: Type.String({ pattern: '^[^\\p{Cc}\\p{Cs}]{1,100}$', description: '1–100 characters' }),
  text: Type.Optional(line(200)),
  /** The countries to which the goods can be sent. If there are none, customers are not asked for an address. */
  countries: Type.Array(Country, { maxItems: countriesMax }),
  price: Price,
})

/** The storefront's public settings. */
const shown = {
  name: line(100),
  text: text(500),
  delivery: Type.Array(Delivery, { maxItems: deliveryMax }),
  pages: Type.Array(strictObject({ title: line(100), text: text(pageLengthMax) }), { maxItems: pagesMax }),
  /** When customers can begin to order, as a time in ISO 8601; null if they can order at once. */
  opens: Type.Union([Type.String(), Type.Null()]),
  currency: Type.String({ pattern: '^[A-Z]{3}$', description: 'a code of ISO 4217, such as EUR' }),
  hasVAT: Type.Boolean(),
  payMinutes: Type.Number({ exclusiveMinimum: 0, maximum: 60 }),
}

const forOwner = Type.Optional(Type.Unknown({ description: 'Only the owner gets this.' }))

export const ShownStore = Type.Object({
  ...shown,
  currency: Type.String(),
  state: Type.String({ description: 'none, closed, soon, open, or down: the store cannot take money.' }),
  now: Type.Integer(),
  isTest: Type.Boolean(),
  isOpen: forOwner,
  isCopy: forOwner,
  stripe: forOwner,
  mail: forOwner,
})

/** The owner's account at a mail server, from which the shop sends e-mails to customers. */
const MailAccount = strictObject({
  host: Type.String({ pattern: '^[\\w.:-]{1,253}$', description: 'the name of a mail server' }),
  port: Type.Optional(Type.Integer({ minimum: 1, maximum: 65_535 })),
  user: Type.Optional(line(320)),
  password: Type.Optional(line(1000)),
  from: Type.String({ pattern: '^[^\\s@<>"]{1,64}@[^\\s@<>"]{1,255}$', description: 'an e-mail address' }),
})

export type MailAccount = Static<typeof MailAccount>

/** Stripe's secret API key. `writeOnly` keeps a rejected value out of the error message. */
const Key = Type.String({
  pattern: '^[sr]k_\\w{1,250}$',
  description: 'a secret key of Stripe: sk_… or rk_…',
  writeOnly: true,
})

/** The body of `PUT /store`. Settings that the body leaves out stay as they are. */
export const StoreChange = Type.Object(
  {
    ...Type.Partial(Type.Object(shown)).properties,
    isOpen: Type.Optional(Type.Boolean()),
    key: Type.Optional(Key),
    mail: Type.Optional(Type.Union([MailAccount, Type.Null()], { writeOnly: true })),
    oldIsGone: Type.Optional(Type.Literal(true)),
  },
  { additionalProperties: false, writeOnly: true },
)

export type StoreChange = Static<typeof StoreChange>

/** The storefront's settings. They go into backups, so secrets such as the Stripe key must not be stored here. */
export interface StoreSettings extends Static<Type.TObject<typeof shown>> {
  isOpen: boolean
  texts: Record<string, string>
  /** The random ids of this shop and of the shops it was copied from. Each Stripe payment page is tagged with its shop's id. */
  marks: string[]
}

export const newSettings: StoreSettings = {
  name: '',
  text: '',
  delivery: [],
  pages: [],
  opens: null,
  isOpen: false,
  currency: '',
  hasVAT: true,
  payMinutes: 15,
  texts: {},
  marks: [],
}
