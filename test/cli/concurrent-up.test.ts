import { open } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { TestShop } from '../support/test-shop.ts'

t.test('a refused start leaves its new directory to another start that has begun there', async t => {
  const shop = new TestShop(t)

  /** Resolves once the start waits for its products, which is before it claims the directory. */
  const begin = async (name: string) => {
    await shop.exec('mkfifo', name)
    const result = shop.run('up', '-d', '--replicas', '1', '--products', name)
    return { result, products: await open(join(shop.directory, name), 'w') }
  }
  const refused = await begin('empty.csv')
  const accepted = await begin('mugs.csv')

  await refused.products.close()
  t.equal((await refused.result).status, 1)

  await accepted.products.write('name,price,quantity\nMug,5,3\n')
  await accepted.products.close()
  t.equal((await accepted.result).status, 0)
  t.match(shop.readLog('up'), /^ready http/m)
})
