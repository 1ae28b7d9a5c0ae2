import Type, { type Static } from 'typebox'
import { Price, strictObject } from '../api/api.ts'
import { taxNotes } from '../api/money.ts'

/** The most characters in a policy, such as the terms of sale. */
const maxPolicyLength = 50_000

/** These limits keep the settings small enough to send to every visitor. */
const maxPolicies = 10
const maxShippingMethods = 20

/** Ten years, which is the longest that tax law commonly asks a seller to keep records. */
const maxEraseAfterMonths = 120

/** ISO 3166 has 249 countries. */
const maxCountries = 250

const singleLineText = (maxLength: number) =>
  Type.String({ maxLength, pattern: '^[^\\p{Cc}\\p{Cs}]*$', expected: 'one line of text' })

export const multilineText = (maxLength: number): Type.TString =>
  Type.String({ maxLength, pattern: '^\\P{Cs}*$', expected: 'text' })

const Country = Type.String({ pattern: '^[A-Z]{2}$', expected: 'an ISO 3166 country code, such as DE' })

const EmailAddress = Type.String({
  pattern: '^[^\\s\\p{C}@<>",;]{1,64}@[^\\s\\p{C}@<>",;]{1,255}$',
  expected: 'an email address',
})

export const ShippingMethod = strictObject({
  title: Type.String({ pattern: '^[^\\p{Cc}\\p{Cs}]{1,100}$', expected: '1–100 characters' }),
  text: Type.Optional(singleLineText(200)),
  /** The countries that this method ships to. If there are none, customers aren't asked for an address. */
  countries: Type.Array(Country, { maxItems: maxCountries }),
  /** The price for the first item. */
  price: Price,
  /** The price for each additional item. Defaults to 0. */
  extraItemPrice: Type.Optional(Price),
})

export type ShippingMethod = Static<typeof ShippingMethod>

const Policy = strictObject({ title: singleLineText(100), text: multilineText(maxPolicyLength) })

const publicSettings = {
  name: singleLineText(100),
  text: multilineText(500),
  /** Buyers' replies and the seller's notifications go here. Null means the address that sends the emails. */
  contactEmail: Type.Union([EmailAddress, Type.Null()], { expected: 'an email address or null' }),
  publicEmail: Type.Union([EmailAddress, Type.Null()], {
    expected: 'an email address to show in the store, or null to show `contactEmail`',
  }),
  /** Pass it through `adjustAccent` before use. */
  accentColor: Type.Union([Type.String({ pattern: '^#[0-9a-fA-F]{6}$' }), Type.Null()], {
    expected: 'a color such as #b4432a, or null',
  }),
  /** The name, postal address and email of the manufacturer, for products that don't name their own. */
  manufacturer: multilineText(500),
  /** Null follows the currency and the shipping countries. Pass it through `followsEuRules`. */
  euRules: Type.Union([Type.Boolean(), Type.Null()], {
    expected: "true, false or null: whether to show the EU's withdrawal link and product fields",
  }),
  /** Names the ways to pay, which the cart shows before checkout. */
  paymentMethods: singleLineText(200),
  delivery: Type.Array(ShippingMethod, { maxItems: maxShippingMethods }),
  pages: Type.Array(Policy, { maxItems: maxPolicies }),
  /** The launch time in ISO 8601, or null if customers can order right away. */
  opens: Type.Union([Type.String(), Type.Null()]),
  currency: Type.String({ pattern: '^[A-Z]{3}$', expected: 'an ISO 4217 currency code, such as EUR' }),
  hasVAT: Type.Boolean(),
  /** `formatTaxNote` turns this into a sentence. Null follows `stripeTax` and `hasVAT`. */
  taxNote: Type.Union([Type.Enum(taxNotes), Type.Null()], {
    expected: `${taxNotes.map(note => `"${note}"`).join(', ')} or null: what the store and its emails say about tax`,
  }),
  /** The seller's own sentence, for the `custom` tax note. */
  taxText: singleLineText(200),
  payMinutes: Type.Number({ exclusiveMinimum: 0, maximum: 60 }),
  promotionCodes: Type.Boolean({
    description: 'Whether customers can enter the discount codes that you create in Stripe.',
  }),
  stripeTax: Type.Union([Type.Literal('inclusive'), Type.Literal('exclusive'), Type.Null()], {
    description:
      '"inclusive", "exclusive" or null: whether Stripe Tax finds the tax in your prices, adds it, or is off',
  }),
  /** The most items of one product in a cart, and in all unpaid carts from one network. */
  maxItemsPerProduct: Type.Integer({ minimum: 1, maximum: 100_000 }),
}

export type PublicStoreSettings = Static<Type.TObject<typeof publicSettings>> & { isTaxChosen: boolean }

/** One of the store's own images. Its URL is relative to the shop's, and changes whenever the image does. */
const BrandImage = Type.Object({ url: Type.String(), width: Type.Integer(), height: Type.Integer() })

export type BrandImage = Static<typeof BrandImage>

const OwnerOnly = Type.Optional(Type.Unknown({ description: 'Only returned to the owner.' }))

export const StoreResponse = Type.Object({
  ...publicSettings,
  currency: Type.String(),
  state: Type.String({ description: "`none`, `closed`, `soon`, `open`, or `down` (the store can't accept payments)." }),
  now: Type.Integer(),
  isTaxChosen: Type.Boolean({ description: 'False until `hasVAT` is set, or Stripe Tax is turned on.' }),
  isTest: Type.Boolean(),
  logo: Type.Union([Type.String(), Type.Null()], {
    description: "The logo's URL, relative to the shop's. It changes whenever the logo does.",
  }),
  header: Type.Union([BrandImage, Type.Null()], {
    description: 'The image at the top of the home page and of emails.',
  }),
  guarantee: Type.Union([BrandImage, Type.Null()], {
    description: "The EU's notice on the legal guarantee, which the cart shows before the order button.",
  }),
  eraseAfterMonths: OwnerOnly,
  isOpen: OwnerOnly,
  isCopy: OwnerOnly,
  stripe: OwnerOnly,
  mail: OwnerOnly,
  hasTestOrders: OwnerOnly,
})

/** The SMTP account that sends emails to customers. */
const MailAccount = strictObject({
  host: Type.String({ pattern: '^[\\w.:-]{1,253}$', expected: 'the host name of a mail server' }),
  port: Type.Optional(Type.Integer({ minimum: 1, maximum: 65_535 })),
  user: Type.Optional(singleLineText(320)),
  password: Type.Optional(singleLineText(1000)),
  from: Type.String({ pattern: '^[^\\s@<>"]{1,64}@[^\\s@<>"]{1,255}$', expected: 'an email address' }),
})

export type MailAccount = Static<typeof MailAccount>

/** `writeOnly` keeps a rejected value out of the error message. */
const StripeApiKey = Type.String({
  pattern: '^[sr]k_\\w{1,250}$',
  expected: 'a secret Stripe API key (sk_… or rk_…)',
  writeOnly: true,
})

/** The body of `PUT /store`. Settings that it omits stay as they are. */
export const StoreChange = Type.Object(
  {
    ...Type.Partial(Type.Object(publicSettings)).properties,
    isOpen: Type.Optional(Type.Boolean()),
    eraseAfterMonths: Type.Optional(
      Type.Union([Type.Integer({ minimum: 1, maximum: maxEraseAfterMonths }), Type.Null()], {
        expected: `1–${maxEraseAfterMonths} or null: how many months after shipping a buyer's data is erased`,
      }),
    ),
    key: Type.Optional(StripeApiKey),
    mail: Type.Optional(Type.Union([MailAccount, Type.Null()], { writeOnly: true })),
    oldIsGone: Type.Optional(Type.Literal(true)),
    /** For a store that went live with an older release: whether to void its test orders, or keep them. */
    voidTestOrders: Type.Optional(Type.Boolean()),
  },
  { additionalProperties: false, writeOnly: true },
)

export type StoreChange = Static<typeof StoreChange>
