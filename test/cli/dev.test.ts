import { execSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connectCluster } from '@bazaar/cluster'
import t from 'tap'
import { startTimeoutMs } from '../../packages/cluster/src/control/control.ts'
import { repoRoot, run } from '../support/exec.ts'
import { copyBuiltRepo, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const clone = join(new TestShop(t).directory, 'clone')
copyBuiltRepo(repoRoot, clone)

const dev = spawn(join(clone, 'bin/bazaar'), ['dev', '--port', '0'], { env: { ...process.env, BAZAAR_PORT: 'none' } })
t.teardown(() => dev.kill())

let output = ''
for (const stream of [dev.stdout, dev.stderr]) {
  stream.on('data', chunk => {
    output += chunk
  })
}

/** This only ends a hang. On a busy machine, a build takes minutes. */
const buildTimeoutMs = 300_000

const waitForOutput = (pattern: RegExp) =>
  waitFor(`${pattern} in the output`, () => pattern.exec(output), buildTimeoutMs)
await waitForOutput(/^building$/m)
const [, url = '', code, dataDirectory = ''] = await waitForOutput(/^ready (\S+).*#code=(\S+).* data: +(\S+),/ms)
const cluster = connectCluster(dataDirectory)

const fetchText = async (path: string) => (await fetch(url + path)).text()

t.test('dev serves a sample store, and its link signs in', async t => {
  t.match(await fetchText('/'), 'Night Trains LP')
  t.equal((await fetch(`${url}/sessions`, { method: 'POST', body: JSON.stringify({ code }) })).status, 200)
})

t.test('--help prints the usage, and starts nothing', async t => {
  t.equal(await run(join(clone, 'bin/bazaar'), ['dev', '--help']), 'Usage: npm run dev [-- --port PORT]\n')
})

t.test('the command that dev prints places an order', async t => {
  const [, command = ''] = await waitForOutput(/^ {2}order: +(.+)\n/m)
  const response = JSON.parse(execSync(command, { encoding: 'utf8', stdio: 'pipe' }))
  t.hasStrict(response, { data: { name: 'LP', quantity: 1, state: 'placed' } })
})

t.test('an edit restarts only the process that it affects, also after a failed build', async t => {
  const mainFile = join(clone, 'packages/web/src/admin/main.tsx')
  const source = readFileSync(mainFile, 'utf8')
  writeFileSync(mainFile, `${source}const = oops\n`)
  await waitForOutput(/Expected identifier/)

  writeFileSync(mainFile, `${source}console.log('an edited admin')\n`)
  await waitForOutput(/^frontend-1 restarted$/m)
  await waitFor('the edited admin', async () => (await fetchText('/shop').catch(() => '')).includes('an edited admin'))

  appendFileSync(join(clone, 'apps/catalog/src/config.ts'), "console.log('an edited catalog')\n")
  await waitForOutput(/^an edited catalog$.*^catalog-1 restarted$/ms)
  t.notMatch(output, /order-\d restarted/)
})

t.test('a stack trace points to the source line', async t => {
  const file = join(clone, 'apps/catalog/src/config.ts')
  writeFileSync(file, `console.log(new Error('traced').stack)\n${readFileSync(file, 'utf8')}`)

  const [, frame] = await waitForOutput(/^Error: traced\n([^\n]+).*^catalog-1 restarted$/ms)
  t.match(frame, `${file}:1:`)
})

t.test("dev waits for a process that takes longer than the supervisor's start timeout", async t => {
  const pause = `await new Promise(resolve => setTimeout(resolve, ${startTimeoutMs + 1000} - performance.now()))`
  appendFileSync(join(clone, 'apps/frontend/src/config.ts'), `console.log('a slow frontend')\n${pause}\n`)

  const [, outcome] = await waitForOutput(/^a slow frontend$.*?^(frontend-1 (?:restarted|is |hung|died)[^\n]*)\n/ms)
  t.equal(outcome, 'frontend-1 restarted')
})

t.test('a service that runs from source can replace a stopped process', async t => {
  await cluster.kill('catalog-1', { keepDown: true })
  const env = { ...process.env, BAZAAR_DATA: dataDirectory, BAZAAR_NAME: 'catalog-1', BAZAAR_SUPERVISED: '1' }
  const catalog = spawn(process.execPath, [join(clone, 'apps/catalog/src/main.ts')], { env })

  await t.resolves(waitFor('the catalog', async () => (await fetch(`${url}/ready`)).ok))
  catalog.stdin.end()
  await once(catalog, 'exit')
})

t.test('Ctrl-C stops the shop and deletes its data', async t => {
  dev.kill('SIGINT')
  t.strictSame(await once(dev, 'exit'), [0, null])
  t.notOk(existsSync(dataDirectory))
})
