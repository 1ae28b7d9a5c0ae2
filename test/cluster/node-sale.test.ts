import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { FakeClock } from '../support/fake-clock.ts'
import { createThreeNodes, withQuorum } from '../support/store/topologies.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import type { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

t.test(
  "a sale in the nodes' product file ends when one of them starts, and the files still count as equal",
  async t => {
    const directory = createTempDirectory()
    const productFile = join(directory, 'products.csv')
    writeFileSync(productFile, 'name,price,quantity,Sale price,Sale ends\nLP,30,100,24,2027-03-10\n')

    const environment = {}
    const clock = new FakeClock({ directory, environment })
    clock.set('2027-03-08T12:00Z')

    const nodes = await createThreeNodes(t, { args: ['--products', productFile], environment })
    const [a, b, c] = nodes
    const getPrice = async (node: TestShop) =>
      (await withQuorum(() => node.requestOrThrow('GET', '/products/LP'))).price
    const waitUntilReady = (node: TestShop) => waitFor('the banner', () => /^ready /m.test(node.output))

    await Promise.all(nodes.map(node => node.upInForeground()))
    for (const node of nodes) await waitUntilReady(node)
    t.equal(await getPrice(a), 24)

    clock.set('2027-03-13T12:00Z')
    await b.runOrThrow('restart', 'catalog-2')
    t.equal(await getPrice(b), 24, "restarting a process doesn't read the file again")

    await c.cutPower()
    await c.upInForeground()
    await waitUntilReady(c)
    await t.resolves(waitFor('the regular price', async () => (await getPrice(a)) === 30))

    const status = await waitFor('all processes', async () => {
      const { stdout: output } = await a.run('status')
      return output.match(/-\d +up /g)?.length === 9 && output
    })
    t.notMatch(status, 'different')

    await b.runOrThrow('restart', 'catalog-2')
    t.equal(await getPrice(b), 30, "a node that started during the sale doesn't bring it back")
  },
)
