import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { startMockSmtpServer } from '../support/mocks/smtp-server.ts'
import { getProxySkipReason, startNginx } from '../support/reverse-proxy.ts'
import { buy } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

/** This name is only ever a header value. */
const publicUrl = 'https://shop.example'
const seller = 'merch@example.org'

t.test('behind nginx with only proxy_pass', { skip: getProxySkipReason('nginx') }, async t => {
  const stripe = await startStripe(t)
  const smtp = await startMockSmtpServer()
  t.teardown(() => smtp.stop())

  const store = new TestShop(t, storeOptions(stripe))
  await store.up('--replicas', '1')
  await openStore(store, { contactEmail: seller })
  const { cart } = await store.addProduct({ quantity: 100 })
  const olderOrder = await buy(store, stripe, cart, { email: 'early@example.org' })
  let socketPath = await startNginx(t, `proxy_pass ${store.url};`)

  /** Sends what a browser on the public URL would. */
  const send = async (path: string, body?: object, extraHeaders: Record<string, string> = {}) => {
    const postHeaders = body && { origin: publicUrl, 'content-type': 'application/json' }
    const headers = { host: 'shop.example', referer: `${publicUrl}/`, ...postHeaders, ...extraHeaders }
    const outgoing = request({ socketPath, path, headers, method: body ? 'POST' : 'GET', agent: false })

    const [response] = (await once(outgoing.end(JSON.stringify(body)), 'response')) as [IncomingMessage]
    return text(response)
  }

  const checkOut = async () => {
    const body = { ...cart, home: `${publicUrl}/order`, cancelUrl: `${publicUrl}/cart` }
    return JSON.parse(await send('/checkout', body, { 'idempotency-key': randomUUID() }))
  }

  const listProxyAlerts = async () =>
    (await store.listAlertsExceptMissingBackup()).filter(({ kind }) => kind === 'proxy-misconfigured')

  await t.test('without --public-url, the failed checkout and an alert name the fix', async t => {
    t.strictSame(await listProxyAlerts(), [])
    assertShape(t, (await checkOut()).error, { reason: 'INVALID', cause: 'public-url', message: /--public-url/ })

    const [alert] = await waitFor('the alert', async () => {
      const alerts = await listProxyAlerts()
      return alerts.length > 0 && alerts
    })
    assertShape(t, alert, { cause: 'host-rewritten', message: /--public-url/ })
  })

  await store.runOrThrow('down')
  await store.up('--replicas', '1', '--public-url', 'HTTPS://Shop.Example:443/')
  await store.requestOrThrow('PUT', '/store', { mail: smtp.account })
  socketPath = await startNginx(t, `proxy_pass ${store.url};`)

  await t.test('with it, a buyer pays and returns, and all emails link to it', async t => {
    const { page } = (await checkOut()).data
    t.hasStrict(stripe.get(page), {
      success_url: `${publicUrl}/order?paid={CHECKOUT_SESSION_ID}`,
      cancel_url: `${publicUrl}/cart`,
    })

    stripe.pay(page, { email: 'kim@example.org' })
    await waitFor('the payment', async () => JSON.parse(await send(`/checkout/${page}`)).data?.state === 'paid')

    const waitForEmail = (to: string, subject: RegExp) =>
      waitFor(`the email to ${to}`, () => smtp.listEmailsTo(to).find(email => subject.test(email.subject)) ?? null)
    t.match((await waitForEmail('kim@example.org', /./)).text, `${publicUrl}/order?paid=${page}`)
    t.match((await waitForEmail(seller, /new order/i)).text, `${publicUrl}/shop#ship`)

    const olderEmail = await store.requestOrThrow('GET', `/orders/${olderOrder.number}/emails/confirmation`)
    t.match(olderEmail.text, `${publicUrl}/order?paid=${olderOrder.page}`)
    t.notMatch(olderEmail.text, '127.0.0.1')
  })

  await t.test('more buyers than one network may have can check out at once', async t => {
    const responses = await Promise.all(Array.from({ length: 20 }, checkOut))

    t.equal(new Set(responses.map(({ data }) => data.page)).size, 20)
    t.strictSame(await listProxyAlerts(), [])
  })

  await t.test('link previews and the sitemap ignore forged headers', async t => {
    const forged = { accept: 'text/html', 'x-forwarded-host': 'forged.example', 'x-forwarded-prefix': '/forged' }

    for (const path of ['/', '/sitemap.xml', '/robots.txt']) {
      const body = await send(path, undefined, forged)
      t.match(body, `${publicUrl}/`, path)
      t.notMatch(body, /forged|127\.0\.0\.1/, path)
    }
  })

  await t.test('staff can sign in and write', async t => {
    const { code } = await store.requestOrThrow('POST', '/invitations', {})
    const { token } = JSON.parse(await send('/sessions', { code }, { 'content-type': 'text/plain' })).data
    const headers = { authorization: `Bearer ${token}` }

    t.hasStrict(JSON.parse(await send('/page/shop', undefined, headers)).data, { isOwner: true, publicUrl })
    t.hasStrict(JSON.parse(await send('/tokens', { name: 'anna', may: ['read'] }, headers)).data, { name: 'anna' })
    t.strictSame(await listProxyAlerts(), [])
  })
})
