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

/** Places an order with the given token, or without one, and returns the response's status. */
async function getOrderStatus(token: string | null): Promise<number> {
  const authorization = token === null ? 'none' : `Bearer ${token}`
  const response = await shop.request('POST', '/orders', tux, { authorization })
  return response.status
}

/** Returns an entry for tokens.json that is as large as a real one gets, and that compresses poorly. */
function createRandomToken() {
  const randomHex = (bytes: number) => randomBytes(bytes).toString('hex')
  const randomTime = () => randomInt(2 ** 41)

  return {
    name: randomHex(16),
    may: ['orders', 'stock', 'read'],
    digest: randomHex(32),
    since: randomTime(),
    old: { digest: randomHex(32), until: randomTime() },
  }
}

t.test('moving a shop as documented keeps every acknowledged order', async t => {
  await shop.up('--stock', '1000000')
  const { numbers, stop } = startBuyers(shop.url, 4)
  await waitFor('the clients have placed some orders', () => numbers.length > 50)

  const newDirectory = join(shop.directory, 'moved')
  await shop
    .runDocCommands('docs/operations/move-and-archive.md', '## Move a shop', { '/mnt/new/shop': newDirectory })
    .finally(stop)
  shop.dataDirectory = newDirectory

  t.equal(await buyOneUnit(shop.url), numbers.length + 1)
  t.equal(Math.max(...numbers), numbers.length)
})

t.test('a restored shop still requires a token for orders, and its tokens work', async t => {
  await shop.runOrThrow('down')
  await shop.up('--orders', 'token')
  const checkoutToken = (await shop.runOrThrow('token', 'add', 'checkout', '--may', 'orders')).trim()
  await shop.runOrThrow('backup', 'before.copy')
  await shop.runOrThrow('down')
  t.notMatch(
    readFileSync(join(shop.directory, 'before.copy'), 'latin1'),
    shop.adminToken,
    "the owner's token is not in the backup",
  )

  shop.dataDirectory = join(shop.directory, 'restored')
  t.match(await shop.runOrThrow('restore', 'before.copy'), /orders need a token\ntokens were restored as of the backup/)

  await shop.up()
  t.strictSame([await getOrderStatus(null), await getOrderStatus(checkoutToken)], [401, 200])

  await t.test('the documented rollback keeps the current tokens', async t => {
    const ownerToken = shop.adminToken
    const renewedToken = (await shop.runOrThrow('token', 'renew', 'checkout')).trim()

    // The colon turns `git checkout` into a no-op.
    const replacements = { 'git checkout': ': git checkout', ' data/': ` ${shop.dataDirectory}/` }
    await shop.runDocCommands('docs/operations/upgrade.md', '### Roll back from a backup', replacements)

    t.strictSame(
      await Promise.all([null, checkoutToken, renewedToken, ownerToken].map(getOrderStatus)),
      [401, 401, 200, 200],
    )
  })

  await t.test('with a truncated .store file, the shop is restored with its tokens but no online store', async t => {
    // Only the backups of older releases, which lack this field, have a .store file.
    const backupPath = join(shop.directory, 'before.copy')
    writeFileSync(backupPath, readFileSync(backupPath, 'utf8').replace('"isSelfContained":true,', ''))
    writeFileSync(join(shop.directory, 'before.copy.store'), '{"name":"pictures/0a","bytes":""}\n{"name":"settings.js')

    t.match(
      await shop.runOrThrow('restore', 'before.copy', '--data', 'cut'),
      /\.store cannot be used: .*orders need a token\ntokens were restored/s,
    )
    t.notMatch(readdirSync(join(shop.directory, 'cut')).join(), 'store')
  })

  await t.test('a backup holds the maximum number of tokens', async t => {
    const tokensFile = join(shop.dataDirectory, 'tokens.json')
    const { tokens } = JSON.parse(readFileSync(tokensFile, 'utf8'))
    while (tokens.length < maxTokens) tokens.push(createRandomToken())
    writeFileSync(tokensFile, JSON.stringify({ tokens }))

    await shop.runOrThrow('backup', 'full.copy')
    await shop.runOrThrow('restore', 'full.copy', '--data', 'full')
    t.strictSame(JSON.parse(readFileSync(join(shop.directory, 'full/tokens.json'), 'utf8')), { tokens })
  })
})
