import { gzipSync } from 'node:zlib'
import { BazaarError, CoalescedCall, type Product, strictObject } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { FastifyRequest } from 'fastify'
import type { AppDeps } from '../app-deps.ts'
import { routeOptions } from '../http/route-options.ts'
import { validatePriceDecimals } from '../http/validation.ts'
import { dataEnvelope } from '../openapi/responses.ts'
import { checkAccount } from '../store/mail.ts'
import { pictureBytesMax } from '../store/pictures.ts'
import type { StoreServices } from '../store/services.ts'
import { ShownStore, StoreChange, text } from '../store/settings.ts'

/** The body limit of `PUT /store`. It leaves room for several pages of terms and conditions. */
const storeBytesMax = 512 * 1024

/** How long the store's product list is cached. */
const listMaxAgeMs = 1000

const countryNames = new Intl.DisplayNames('en', { type: 'region', fallback: 'none' })

/** Countries that Stripe does not take in delivery addresses (https://docs.stripe.com/api/checkout/sessions/create). */
const notServed = new Set('AS CC CU CX FM HM IR KP MH MP NF PW SD SY UM VI'.split(' '))

type Named = { Params: { name: string } }

export function registerStoreRoutes(
  app: Service,
  { cache, access, priceDecimals, nodeNumber }: AppDeps,
  services: StoreServices,
): void {
  const { store, pictures, letters, payments } = services

  const shown = (isOwner: boolean) => {
    const { texts: _, marks: __, isOpen, ...settings } = store.settings
    const told = { ...settings, currency: store.currency, state: store.state, now: Date.now(), isTest: store.isTest }
    if (!isOwner) return { data: told }

    const { secrets, isTest, stripe, isCopy } = store
    const { account, since, mail } = secrets ?? {}
    const money = secrets && { account, since, isTest, trouble: stripe?.trouble ?? null }
    const sender = mail ? { ...mail, password: undefined, trouble: letters.trouble } : null

    return { data: { ...told, isOpen, isCopy, stripe: money, mail: sender } }
  }

  app.get(
    '/store',
    routeOptions({
      requires: 'nothing',
      id: 'getStore',
      summary: 'What the store is called, how it delivers, and whether it is open',
      response: dataEnvelope(ShownStore),
    }),
    async request => shown(access.hasPermission('owner', request)),
  )

  app.put(
    '/store',
    {
      bodyLimit: storeBytesMax,
      ...routeOptions({
        schema: { body: StoreChange },
        requires: 'owner',
        id: 'putStore',
        summary: 'Open a store for customers, or change it',
        description:
          'Changes only what you send. The first `key` of Stripe opens the store. From then on, people without a token can order only there. No answer has the key or the password for e-mails.',
        requestExamples: {
          'a new store': {
            name: 'Night Trains, the tour',
            delivery: [{ title: 'To Germany', countries: ['DE'], price: 4.9 }],
            key: 'sk_test_…',
          },
          'close it': { isOpen: false },
        },
        response: dataEnvelope(ShownStore),
      }),
    },
    async ({ body }) => {
      // A shop on several machines refuses a Stripe key: only this machine would have it, so the others would take unpaid orders.
      if (body.key !== undefined && nodeNumber !== undefined) {
        throw new BazaarError('INVALID', 'key cannot be used: a shop that runs with --machines has no store')
      }

      for (const { price, countries } of body.delivery ?? []) {
        validatePriceDecimals(price, priceDecimals, 'delivery.price')
        const wrong = countries.find(code => countryNames.of(code) === undefined || notServed.has(code))
        if (wrong !== undefined) {
          throw new BazaarError('INVALID', `delivery.countries must be countries that Stripe knows, got ${wrong}`)
        }
      }

      const change = { ...body }
      if (body.opens) change.opens = timeIn(body.opens)

      // The owner's page never gets the stored e-mail password. If the page sends no password, the stored one stays.
      if (body.mail) change.mail = { password: store.secrets?.mail?.password, ...body.mail }
      if (change.mail) await checkAccount(change.mail)
      await store.change(change)
      list = null

      return shown(true)
    },
  )

  let list: { madeAt: number; json: Buffer; zipped: Buffer } | null = null
  const lists = new CoalescedCall(async () => {
    const { data } = JSON.parse((await cache.getListJson()).toString()) as { data: Product[] }
    const held = new Map<string, number>()
    for (const { lines } of payments.unpaid.values()) {
      for (const { name, quantity } of lines) held.set(name, (held.get(name) ?? 0) + quantity)
    }

    const products = data.map(product => {
      const { name } = product
      const version = pictures.versionOf(name)
      const picture = version && `products/${encodeURIComponent(name)}/picture?v=${version}`
      return { ...product, inBaskets: held.get(name) ?? 0, text: store.settings.texts[name], picture }
    })

    const json = Buffer.from(JSON.stringify({ data: products, state: store.state, now: Date.now() }))
    list = { madeAt: performance.now(), json, zipped: gzipSync(json) }
    return list
  })

  app.get('/store/products', routeOptions({ requires: 'nothing' }), async (request, reply) => {
    const { json, zipped } = list !== null && performance.now() - list.madeAt < listMaxAgeMs ? list : await lists.run()
    reply.headers({
      'cache-control': 'public, max-age=1',
      'content-type': 'application/json; charset=utf-8',
      vary: 'accept-encoding',
    })
    if (!/\bgzip\b/.test(String(request.headers['accept-encoding']))) return json

    reply.header('content-encoding', 'gzip')
    return zipped
  })

  app.put<Named & { Body: { text: string } }>(
    '/products/:name/text',
    routeOptions({ schema: { body: strictObject({ text: text(2000) }) }, requires: 'stock' }),
    async ({ params: { name }, body: { text } }) => {
      const stored = await productCalled(name)
      await store.describe(stored, text.trim())
      list = null
      return { data: { name: stored, text: text.trim() } }
    },
  )

  const productCalled = async (typed: string): Promise<string> => {
    const product = await cache.fetchForStaff(typed)
    if (product === null) throw new BazaarError('PRODUCT_NOT_FOUND', `${typed}: no such product`)
    return product.name
  }

  app.get<Named>(
    '/products/:name/picture',
    routeOptions({ requires: 'nothing' }),
    async ({ params: { name }, query, headers }, reply) => {
      const picture = await pictures.read(name)
      if (picture === null) throw new BazaarError('PRODUCT_NOT_FOUND', `${name}: no picture`)

      const etag = `"${pictures.versionOf(name)}"`
      // An address with `?v=` names one version of the picture, so browsers may keep the picture for a year.
      const isLasting = (query as { v?: string }).v !== undefined
      reply.headers({
        'cache-control': isLasting ? 'public, max-age=31536000, immutable' : 'public, max-age=60',
        'content-security-policy': "default-src 'none'",
        'x-content-type-options': 'nosniff',
        etag,
      })
      if (headers['if-none-match'] === etag) return reply.code(304).send()

      return reply.type(picture.type).send(picture.bytes)
    },
  )

  app.delete<Named>('/products/:name/picture', routeOptions({ requires: 'stock' }), async ({ params: { name } }) => {
    await pictures.remove(name)
    list = null
    return { data: { name } }
  })

  app.get('/store/picture', routeOptions({ requires: 'nothing' }), async (_request, reply) => {
    const picture = await pictures.newest()
    if (picture === null) throw new BazaarError('PRODUCT_NOT_FOUND', 'no product has a picture')
    return reply.header('cache-control', 'public, max-age=3600').type(picture.type).send(picture.bytes)
  })

  void app.register(async inner => {
    // Pictures come as plain bytes, not as JSON, so their route needs a parser of its own.
    inner.removeAllContentTypeParsers()
    inner.addContentTypeParser('*', { parseAs: 'buffer' }, (_request: FastifyRequest, bytes: Buffer, done) =>
      done(null, bytes),
    )
    inner.put<Named & { Body: Buffer }>(
      '/products/:name/picture',
      {
        bodyLimit: pictureBytesMax,
        ...routeOptions({ requires: 'stock' }),
      },
      async ({ params: { name }, body }) => {
        const stored = await productCalled(name)
        await pictures.write(stored, body)
        list = null
        return { data: { name: stored } }
      },
    )
  })
}

function timeIn(given: string): string {
  const ms = Date.parse(given)
  if (!Number.isNaN(ms) && /\d(Z|[+-]\d\d:?\d\d)$/.test(given)) return new Date(ms).toISOString()
  throw new BazaarError('INVALID', `opens must be a time such as 2026-12-24T18:00+01:00, got ${JSON.stringify(given)}`)
}

/** Makes the HTML tags from which chat programs show a preview of a link to the store (https://ogp.me). */
export function storeHead(services: StoreServices | null): (request: FastifyRequest) => string {
  return ({ protocol, host }) => {
    const { name = '', text = '' } = services?.store.settings ?? {}
    const safe = (words: string) => words.replace(/[&<>"]/g, sign => `&#${sign.charCodeAt(0)};`)
    const told = { title: name, description: text, url: `${protocol}://${host}/`, type: 'website' }
    const picture = services?.pictures.hasAny ? { image: `${told.url}store/picture` } : {}
    const lines = Object.entries({ ...told, ...picture }).map(
      ([key, value]) => `<meta property="og:${key}" content="${safe(value)}">`,
    )

    return [`<title>${safe(name)}</title>`, `<meta name="description" content="${safe(text)}">`, ...lines].join('\n')
  }
}
