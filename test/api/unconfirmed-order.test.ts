import t from 'tap'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

t.test("a retry with the key from a 503's message doesn't buy twice", async t => {
  const shop = new TestShop(t)
  await shop.up()
  const { name } = await shop.addProduct({ quantity: 10 })
  const order = { name, quantity: 1 }

  const leader = await shop.waitForLeader()
  const followers = ['order-1', 'order-2', 'order-3'].filter(replica => replica !== leader)
  for (const follower of followers) await shop.runOrThrow('pause', follower)
  const { error } = await shop.request('POST', '/orders', order)
  const key = /may still be placed.*"Idempotency-Key: (.+)"$/.exec(error.message)?.[1] ?? ''

  for (const follower of followers) await shop.runOrThrow('resume', follower)
  await waitFor('the shop is ready', () => shop.isReady())

  const retried = await shop.requestOrThrow('POST', '/orders', order, { 'idempotency-key': key })
  t.strictSame([retried.number, await shop.getStock(name)], [1, 9])

  t.match(shop.readLog('frontend-1'), '"url":"/orders","status":503')
  t.notMatch(shop.readLog('frontend-1'), key, 'the key stays out of the logs')
})
