import {
  BazaarError,
  BulkListingChange,
  BulkListingResult,
  Listing,
  ListingChange,
  maxListingRequestBytes,
  maxListingsPerRequest,
  Name,
  normalizeProductName,
  strictObject,
} from '@bazaar/contract'
import { createValidator, type Service } from '@bazaar/service'
import type { FastifyReply, FastifyRequest } from 'fastify'
import Type from 'typebox'
import { dataEnvelope } from '../../http/responses.ts'
import { routeOptions } from '../../http/route-options.ts'
import { quoteExcerpt, validatePrice } from '../../http/validation.ts'
import { createListingNotFoundError } from '../listings/editor.ts'
import type { Listings } from '../listings/listings.ts'
import type { StoredListing } from '../listings/stored-listing.ts'

const defaultPageSize = 100

const readErrors = ['NO_QUORUM', 'STANDBY'] as const
const writeErrors = [...readErrors, 'OVERLOADED', 'UPGRADING'] as const

const Params = Type.Object({ id: Type.String() })

const ListQuery = Type.Object({
  after: Type.Optional(Type.String({ title: 'The `next` value from the previous page.' })),
  limit: Type.Optional(
    Type.Integer({ minimum: 1, maximum: maxListingsPerRequest, title: `Page size. Defaults to ${defaultPageSize}.` }),
  ),
  name: Type.Optional(Type.String({ ...Name, title: 'Only the listing that has the SKU with this name.' })),
  custom: Type.Optional(
    Type.String({ title: 'Leaves out the SKUs that have no saved listing, no description, and no image.' }),
  ),
})

const ifMatchHeader = {
  'If-Match': Type.String({
    title: "The listing's `version` from when you read it. If it has changed since, the request is rejected.",
  }),
}

const exampleListing = {
  title: 'Tour T-Shirt',
  options: [{ name: 'Size', values: ['M', 'L'] }],
  variants: [
    { name: 'TS-M', values: ['M'] },
    { name: 'TS-L', values: ['L'] },
  ],
}

const validateBulkChange = createValidator(BulkListingChange, 'the listing')
const bulkBody = <Item extends Type.TSchema>(item: Item) =>
  strictObject({ listings: Type.Array(item, { minItems: 1, maxItems: maxListingsPerRequest }) })

/** Returns the change, if the shop's currency can express its amounts. */
type AmountCheck = <Change extends ListingChange>(change: Change) => Change

/** Adds the routes with which staff group SKUs into listings. */
export function registerListingRoutes(app: Service, listings: Listings, getPriceDecimals: () => number): void {
  const checkAmounts: AmountCheck = change => {
    validatePrice(change.extraShipping ?? 0, getPriceDecimals(), 'extraShipping')
    return change
  }

  registerReadRoutes(app, listings)
  registerCreateRoutes(app, listings, checkAmounts)
  registerChangeRoutes(app, listings, checkAmounts)
}

function registerReadRoutes(app: Service, listings: Listings): void {
  const { directory } = listings

  app.get(
    '/listings',
    routeOptions({
      schema: { querystring: ListQuery },
      requires: 'stock',
      id: 'listListings',
      summary: 'List listings',
      description:
        'Sorted by ID, including drafts. An active SKU that does not belong to a saved listing appears as its own listing.',
      response: Type.Object({ data: Type.Array(Listing), next: Type.Union([Type.String(), Type.Null()]) }),
      errors: readErrors,
    }),
    async ({ query: { after = '', limit = defaultPageSize, name, custom } }) => {
      await listings.catchUp()

      const { index } = directory
      const candidates = name === undefined ? index.sortedById : [index.findBySku(normalizeProductName(name))]
      const onlyCustom = custom !== undefined && custom !== 'false'

      const page: StoredListing[] = []
      for (const listing of candidates) {
        if (page.length > limit) break
        if (listing && listing.id > after && (!onlyCustom || directory.isCustom(listing))) page.push(listing)
      }

      const data = await Promise.all(page.slice(0, limit).map(listing => directory.describe(listing)))
      return { data, next: page.length > limit ? (data.at(-1)?.id ?? null) : null }
    },
  )

  app.get(
    '/listings/:id',
    routeOptions({
      schema: { params: Params },
      requires: 'stock',
      id: 'getListing',
      summary: 'Get a listing',
      description: 'The ID of a deleted or merged listing resolves to the listing that replaced it.',
      response: dataEnvelope(Listing),
      errors: ['PRODUCT_NOT_FOUND', ...readErrors],
    }),
    async ({ params: { id } }, reply) => {
      await listings.catchUp()

      const listing = directory.index.resolve(id)
      if (listing === undefined) throw createListingNotFoundError(id)
      return respondWithVersion(reply, await directory.describe(listing))
    },
  )
}

function registerCreateRoutes(app: Service, { editor }: Listings, checkAmounts: AmountCheck): void {
  const createOptions = routeOptions({
    schema: { body: ListingChange },
    requires: 'stock',
    id: 'createListing',
    summary: 'Create a listing',
    description:
      "The ID is generated from the title. The SKUs are moved from their current listings, and don't have to exist yet. If a saved listing contains only SKUs from this request, it is updated instead, so a retry is safe.",
    requestExamples: { 'two sizes': exampleListing },
    response: dataEnvelope(Listing),
    errors: writeErrors,
  })

  app.post('/listings', { bodyLimit: maxListingRequestBytes, ...createOptions }, async ({ body }, reply) =>
    respondWithVersion(reply, await editor.create(checkAmounts(body))),
  )

  const bulkOptions = routeOptions({
    // The handler validates each listing, so that an invalid one doesn't fail the whole request.
    schema: { body: bulkBody(Type.Unknown()) },
    requires: 'stock',
    id: 'putListings',
    summary: `Create or update up to ${maxListingsPerRequest} listings`,
    description:
      'A listing with `id` is updated, or created with that id. One without works like `POST /listings`. The response has one entry per listing, in the same order.',
    body: bulkBody(BulkListingChange),
    requestExamples: { 'one listing': { listings: [{ id: 'tour-t-shirt', ...exampleListing }] } },
    response: dataEnvelope(Type.Array(BulkListingResult)),
    errors: writeErrors,
  })

  app.put('/listings', { bodyLimit: maxListingRequestBytes, ...bulkOptions }, async ({ body }) => {
    const items = body.listings.map(item => parseBulkItem(item, checkAmounts))
    const results = await editor.saveAll(items.flatMap(item => ('change' in item ? item.change : [])))

    return { data: items.map(item => ('change' in item ? results.shift() : item)) }
  })
}

function registerChangeRoutes(app: Service, { editor }: Listings, checkAmounts: AmountCheck): void {
  const updateOptions = routeOptions({
    schema: { params: Params, body: ListingChange },
    requires: 'stock',
    id: 'updateListing',
    summary: 'Update a listing',
    description: 'Omitted fields are left unchanged. A SKU that you leave out of `variants` becomes its own listing.',
    headers: ifMatchHeader,
    requestExamples: { 'a category': { category: 'Apparel' } },
    response: dataEnvelope(Listing),
    errors: ['PRODUCT_NOT_FOUND', 'CHANGED', ...writeErrors],
  })

  app.put('/listings/:id', { bodyLimit: maxListingRequestBytes, ...updateOptions }, async (request, reply) =>
    respondWithVersion(
      reply,
      await editor.update(request.params.id, checkAmounts(request.body), parseVersion(request)),
    ),
  )

  app.delete(
    '/listings/:id',
    routeOptions({
      schema: { params: Params },
      requires: 'stock',
      id: 'deleteListing',
      summary: 'Delete a listing',
      description:
        'Its SKUs are kept, and each active one becomes its own listing, even if the deleted listing was a draft.',
      headers: ifMatchHeader,
      response: dataEnvelope(Params),
      errors: ['PRODUCT_NOT_FOUND', 'CHANGED', ...writeErrors],
    }),
    async request => {
      await editor.remove(request.params.id, parseVersion(request))
      return { data: { id: request.params.id } }
    },
  )
}

function parseBulkItem(item: unknown, checkAmounts: AmountCheck): { change: BulkListingChange } | BulkListingResult {
  try {
    return { change: checkAmounts(validateBulkChange(item)) }
  } catch (error) {
    if (!(error instanceof BazaarError)) throw error

    const { id } = Object(item) as { id?: unknown }
    return { id: typeof id === 'string' ? id : null, ...error.toBody() }
  }
}

/** Accepts the version with or without the quotes of an ETag. */
function parseVersion({ headers }: Pick<FastifyRequest, 'headers'>): number | undefined {
  const header = headers['if-match']
  if (header === undefined || header === '*') return undefined

  const version = /^(?:W\/)?("?)(\d{1,15})\1$/.exec(header)?.[2]
  if (version !== undefined) return Number(version)
  throw new BazaarError('INVALID', `If-Match must be the version of a listing, got ${quoteExcerpt(header)}`)
}

function respondWithVersion(reply: FastifyReply, listing: Listing): { data: Listing } {
  reply.header('etag', `"${listing.version}"`)
  return { data: listing }
}
