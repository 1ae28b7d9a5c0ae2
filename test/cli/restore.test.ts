import { randomBytes, randomInt } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { maxTokens } from '@bazaar/contract'
import t from 'tap'
import { buyOneUnit, startBuyers } from '../support/buyers.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const shop = new TestShop(t)
shop.environment.BAZAAR_REPLICAS = '1'
const tux = { name: 'Tux', quantity: 1 }

const statusWith = async (token: string | null) => {
  return (await shop.request('POST', '/orders', tux, { authorization: token === null ? 'none' : `Bearer ${token}` }))
    .status
}

t.test('a shop that is moved as the documents say has every order that a client was told', async t => {
  await shop.up('--stock', '1000000')
  const { numbers, stop } = startBuyers(shop.url, 4)
  await waitFor('clients buy', () => numbers.length > 50)
  const moved = join(shop.directory, 'moved')
  await shop.runDocCommands('docs/operate.md', '**To move a shop,**', { '/mnt/new/shop': moved }).finally(stop)
  shop.dataDirectory = moved
  t.equal(await buyOneUnit(shop.url), numbers.length + 1)
  t.equal(Math.max(...numbers), numbers.length)
})

t.test('a shop that is made from a copy is still closed, and its tokens work', async t => {
  await shop.runOrThrow('down')
  await shop.up('--orders', 'token')
  const checkout = (await shop.runOrThrow('token', 'add', 'checkout', '--may', 'orders')).trim()
  await shop.runOrThrow('backup', 'before.copy')
  await shop.runOrThrow('down')
  t.notMatch(
    readFileSync(join(shop.directory, 'before.copy'), 'latin1'),
    shop.adminToken,
    "the owner's token is not in the copy",
  )

  shop.dataDirectory = join(shop.directory, 'burnt-and-restored')
  t.match(await shop.runOrThrow('restore', 'before.copy'), /orders need a token\ntokens work as on the day of the copy/)
  await shop.up()
  t.strictSame([await statusWith(null), await statusWith(checkout)], [401, 200])

  await t.test('on the way back that the documents show, the tokens of today count', async t => {
    const owner = shop.adminToken
    const renewed = (await shop.runOrThrow('token', 'renew', 'checkout')).trim()
    const here = { 'git checkout': ': git checkout', ' data/': ` ${shop.dataDirectory}/` }
    await shop.runDocCommands('docs/upgrade.md', 'You can then go back only with the copy', here)
    t.strictSame(await Promise.all([null, checkout, renewed, owner].map(statusWith)), [401, 401, 200, 200])
  })

  await t.test("a copy whose store's file is cut off gives a closed shop without a store", async t => {
    writeFileSync(join(shop.directory, 'before.copy.store'), '{"name":"pictures/0a","bytes":""}\n{"name":"settings.js')
    t.match(
      await shop.runOrThrow('restore', 'before.copy', '--data', 'cut'),
      /\.store cannot be used: .*orders need a token\ntokens work/s,
    )
    t.notMatch(readdirSync(join(shop.directory, 'cut')).join(), 'store')
  })

  await t.test('as many tokens as a shop can have fit into a copy', async t => {
    const { tokens } = JSON.parse(readFileSync(join(shop.dataDirectory, 'tokens.json'), 'utf8'))
    const random = (bytes: number) => randomBytes(bytes).toString('hex')
    while (tokens.length < maxTokens) {
      const old = { digest: random(32), until: randomInt(2 ** 41) }
      tokens.push({
        name: random(16),
        may: ['orders', 'stock', 'read'],
        digest: random(32),
        since: randomInt(2 ** 41),
        old,
      })
    }

    writeFileSync(join(shop.dataDirectory, 'tokens.json'), JSON.stringify({ tokens }))
    await shop.runOrThrow('backup', 'full.copy')
    await shop.runOrThrow('restore', 'full.copy', '--data', 'full')
    t.strictSame(JSON.parse(readFileSync(join(shop.directory, 'full/tokens.json'), 'utf8')), { tokens })
  })
})
