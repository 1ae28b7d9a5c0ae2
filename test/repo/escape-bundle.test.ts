import { isAscii } from 'node:buffer'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import t from 'tap'
import { escapeBundle } from '../../tools/build/escape-bundle.js'
import { run } from '../support/exec.ts'
import { createTempDirectory } from '../support/temp-directory.ts'

async function buildEscaped(lines: string[], sourcemap: boolean): Promise<string> {
  const directory = createTempDirectory()
  const [source, outfile] = ['source.js', 'bundle.cjs'].map(name => join(directory, name))
  writeFileSync(source, lines.join('\n'))
  await build({ entryPoints: [source], outfile, sourcemap, minifyWhitespace: true, lineLimit: 160 })
  escapeBundle(outfile)
  return outfile
}

t.test('an escaped bundle is ASCII, and its patterns match the same text', async t => {
  const bundle = await buildEscaped(
    [
      '/*! Wärting */',
      "console.log('Да, нет'.replace(/да|нет/gi, '_'))",
      "console.log('a–b—c'.replace(/[–-—]/g, '_'))",
      "console.log('🎉🎊'.replace(/[🎉]/gu, '_'))",
      String.raw`console.log('5€'.replace(/\€/, '_'))`,
      String.raw`console.log('5\\€'.replace(/\\€/, '_'))`,
    ],
    false,
  )

  t.ok(isAscii(readFileSync(bundle)))
  t.strictSame((await run(process.execPath, [bundle])).split('\n'), ['_, _', 'a_b_c', '_🎊', '5_', '5_', ''])
})

t.test('code before, after, and below an escaped pattern still maps to its place in the source', async t => {
  const bundle = await buildEscaped(
    [
      'const stacks = [',
      '  new Error().stack,',
      '  /да|нет|🎉/u.test("да") &&',
      '    new Error().stack,',
      `  '${'a long line '.repeat(20)}'.trim() &&`,
      '      new Error().stack,',
      ']',
      'console.log(stacks.join())',
    ],
    true,
  )

  const output = await run(process.execPath, ['--enable-source-maps', bundle])
  t.strictSame(output.match(/source\.js:\d+:\d+/g), ['source.js:2:3', 'source.js:4:5', 'source.js:6:7'])
})
