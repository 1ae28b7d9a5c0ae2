import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createApiChecker } from '../../tools/build/browser-apis.js'
import { adminBrowsers, assertSupportedStyle, publicBrowsers } from '../../tools/build/browsers.js'

const samples = {
  'AbortSignal.timeout': 'AbortSignal.timeout(1)',
  'Map.groupBy': 'Map.groupBy([], String)',
  'URL.canParse': 'URL.canParse("")',
  'Array.toSorted': '([1] as readonly number[]).toSorted()',
  'Set.union': 'new Set().union(new Set())',
  'Iterator.map': 'new Map().keys().map(String)',
  'Promise.withResolvers': 'Promise.withResolvers()',
  'HTMLElement.showPopover': 'document.querySelector("p")?.showPopover()',
  'URLSearchParams.size': 'const { size } = new URLSearchParams()',
  OffscreenCanvas: 'new OffscreenCanvas(1, 1)',
  requestIdleCallback: 'requestIdleCallback(() => [].at(0))',
}
const sampleFile = join(t.testdir({ 'sample.ts': Object.values(samples).join(';\n') }), 'sample.ts')
const findNewerApis = createApiChecker([sampleFile])

t.test('the check finds globals, static members, and methods', async t => {
  t.strictSame(
    findNewerApis(sampleFile, publicBrowsers).map(({ name }) => name),
    Object.keys(samples),
  )
})

t.test('the build rejects CSS that Safari would drop', async t => {
  for (const style of ['a{--ink:light-dark(red,tan)}', 'a{text-decoration:underline 1px}']) {
    t.throws(() => assertSupportedStyle(style, adminBrowsers), /doesn't work in Safari 16.4/)
  }
})

t.test('the docs name the same versions', async t => {
  const page = readFileSync(join(import.meta.dirname, '../../docs/internals/reliability.md'), 'utf8')
  t.match(page, `Safari ${publicBrowsers.safari} or later, and the admin ${adminBrowsers.safari}`)

  const { safari, chrome, firefox } = publicBrowsers
  const guide = readFileSync(join(import.meta.dirname, '../../docs/developers/client.md'), 'utf8')
  t.match(guide, `Safari ${safari}, Chrome ${chrome}, or Firefox ${firefox}.`)
})
