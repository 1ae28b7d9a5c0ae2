import t from 'tap'
import { createRemoteSignInLink } from '../src/sign-in/create-link.ts'
import { startFakeShop } from './fake-shop.ts'

const createOverload = (message: string) => ({ error: { code: 503, reason: 'OVERLOADED', message } })

t.test('a full disk ends the request for a sign-in link at once, with only its own message', async t => {
  const message = "the shop's disk is full; free up some space"
  const shop = await startFakeShop(t, { 'POST /invitations': createOverload(message) })

  t.equal(await createRemoteSignInLink(shop.url, 'owner-token').catch(error => error.message), message)
  t.strictSame(shop.requests, ['POST /invitations'])
})

t.test('a shop that is only busy is asked for the link again', async t => {
  const answers = [createOverload('others keep changing the same data; try again')]
  const shop = await startFakeShop(t, {
    'POST /invitations': () => answers.shift() ?? { data: { code: 'secret' } },
    'GET /page/shop': { data: {} },
  })

  const { url } = await createRemoteSignInLink(shop.url, 'owner-token')
  t.equal(url, `${shop.url}/shop#code=secret`)
})
