import '../../../../test/support/build.ts'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import tap from 'tap'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import * as source from '../../src/public.ts'

const root = join(import.meta.dirname, '../../../..')
const program = `
  import { createServer } from 'node:http'
  import { BazaarClient } from './packages/client/bundle/public.js'
  const { BazaarError } = require('./packages/client/bundle/public.cjs')

  const server = createServer((_, response) => response.writeHead(403).end('{"error":{"reason":"FORBIDDEN"}}'))
  server.listen(0, '127.0.0.1', async () => {
    const shop = new BazaarClient('http://127.0.0.1:' + server.address().port)
    await shop.getListing('tux').catch(error => console.log(error.name, String(error instanceof BazaarError)))
    await shop.close()
    server.close()
  })`

function runModule(input: string, ...flags: string[]): string {
  return execFileSync(process.execPath, ['--input-type=module', ...flags], {
    cwd: root,
    input,
    encoding: 'utf8',
  }).trim()
}

tap.test('the bundle has every export of the source, for both import and require', async t => {
  const bundle = join(root, 'packages/client/bundle/public')
  const names = ['BazaarClient', 'BazaarError', 'ConnectionError', 'nameLengthMax', 'priceMax', 'quantityMax']

  t.strictSame(Object.keys(source), names)
  t.strictSame(Object.keys(createRequire(import.meta.url)(`${bundle}.cjs`)).sort(), names)
  t.strictSame({ ...(await import(`${bundle}.js`)) }, { ...createRequire(import.meta.url)(`${bundle}.cjs`) })
})

tap.test('undici, which edge runtimes reject, loads only for a client without the fetch option', async t => {
  const program = `
    const { BazaarClient } = require('./packages/client/bundle/public.cjs')
    const isLoaded = () => Symbol.for('undici.globalDispatcher.1') in globalThis
    new BazaarClient('http://127.0.0.1', { fetch() {} })
    const withFetch = isLoaded()
    new BazaarClient('http://127.0.0.1')
    console.log(JSON.stringify([withFetch, isLoaded()]))`
  t.equal(execFileSync(process.execPath, { cwd: root, input: program, encoding: 'utf8' }), '[false,true]\n')
})

tap.test('Deno and Bun get the build that uses fetch, although they match the condition "node" too', async t => {
  const program = `
    const name = '@bazaar/shop/client'
    const require = process.getBuiltinModule('module').createRequire(import.meta.url)
    console.log([import.meta.resolve(name), require.resolve(name)].map(path => path.split('/').at(-1)).join())`

  for (const [condition, files] of [
    // Deno's own `require` doesn't match the condition "deno".
    ['deno', 'web.js,public.cjs'],
    ['bun', 'web.js,web.js'],
    ['node', 'public.js,public.cjs'],
  ]) {
    t.equal(runModule(program, `--conditions=${condition}`), files, condition)
  }
})

tap.test('the build for browsers has no lookbehind, on which Safari before 16.4 throws while it loads', async t => {
  // esbuild checks only literal patterns, and not the strings that are passed to `new RegExp`.
  t.notMatch(readFileSync(join(root, 'packages/client/bundle/web.js'), 'utf8'), /\(\?<[=!]/)
})

tap.test('a failed connection advises --cors only where there is an origin to allow', async t => {
  const readAdvice = (origin?: string) =>
    runModule(`
      globalThis.origin = ${JSON.stringify(origin)}
      globalThis.fetch = () => Promise.reject(new TypeError('failed'))
      const { BazaarClient } = await import('./packages/client/bundle/web.js')
      const error = await new BazaarClient('http://127.0.0.1', { timeoutMs: 20 }).getProduct('Tux').catch(error => error)
      console.log(error.name, /--cors.*/.exec(error.message)?.[0] ?? 'without advice')`)

  t.equal(readAdvice('https://band.example'), 'ConnectionError --cors https://band.example')
  t.equal(readAdvice('null'), 'ConnectionError without advice', 'Cloudflare Workers')
  t.equal(readAdvice(), 'ConnectionError without advice')
})

for (const [format, extension] of Object.entries({ esm: 'mjs', cjs: 'cjs' })) {
  tap.test(`the client works in a minified ${format} bundle, with the same classes for import and require`, async t => {
    const file = join(createTempDirectory(), `app.${extension}`)
    const flags = ['--bundle', '--minify', '--platform=node', `--format=${format}`, `--outfile=${file}`]
    execFileSync(join(root, 'node_modules/.bin/esbuild'), flags, { cwd: root, input: program, stdio: 'pipe' })
    t.equal(execFileSync(process.execPath, [file], { encoding: 'utf8' }), 'BazaarError true\n')
  })
}
