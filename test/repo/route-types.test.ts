import { join } from 'node:path'
import t from 'tap'
import { repoRoot, run } from '../support/exec.ts'

const runCompiler = (...args: string[]) =>
  run(process.execPath, [join(repoRoot, 'node_modules/typescript/bin/tsc'), ...args])

function checkFixture(name: string, environmentFlags: string): Promise<string> {
  const flags = '--noEmit --ignoreConfig --strict --skipLibCheck --module nodenext --allowImportingTsExtensions'
  return runCompiler(...`${flags} ${environmentFlags}`.split(' '), join(import.meta.dirname, 'fixtures', name))
}

t.before(() => runCompiler('--build', join(repoRoot, 'packages/contract')))

t.test("the compiler rejects a route or a client's call that disagrees with the route map", async t => {
  t.equal(await checkFixture('route-types-node.ts', '--lib es2024 --types node'), '')
})

t.test("the compiler rejects a service's route, or a call to one, that disagrees with the service's map", async t => {
  t.equal(await checkFixture('route-types-services.ts', '--lib es2024 --types node'), '')
})

t.test("the compiler rejects a page's call that disagrees with the route map", async t => {
  t.equal(await checkFixture('route-types-page.ts', '--lib es2024,dom,dom.iterable'), '')
})
