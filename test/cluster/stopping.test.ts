import t from 'tap'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const shop = new TestShop(t, { args: ['--replicas', '1', '--trust-proxy', '127.0.0.1'] })

/** Asks `/ready` after the frontend has begun to drain, which it shows by closing each connection. */
async function readReadinessDuring(stop: () => unknown) {
  const isDraining = async () => {
    const response = await fetch(`${shop.url}/health`)
    await response.text()
    return response.headers.get('connection') === 'close'
  }

  await waitFor('the shop to be ready', () => shop.isReady())
  const stopped = stop()
  await waitFor('the drain', isDraining)
  const { status, error } = await shop.request('GET', '/ready')
  await stopped

  return [status, error?.message]
}

t.test('a server stays ready while only its frontend restarts, since the port stays open', async t => {
  await shop.up()
  t.strictSame(await readReadinessDuring(() => shop.runOrThrow('restart', 'frontend-1')), [200, undefined])
})

t.test('a stopping server is not ready, before its port closes', async t => {
  t.strictSame(await readReadinessDuring(() => shop.runOrThrow('down')), [503, 'this server is stopping'])
})
