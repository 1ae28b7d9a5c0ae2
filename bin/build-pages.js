/**
 * Builds the store, the owner's page and the page of a class. Each is one compressed HTML file for each language, with its styles
 * and its script inside, and a policy that lets a browser run only this script.
 */
import { hash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync, gzipSync } from 'node:zlib'
import { build } from 'esbuild'
import { createTranslator, languages } from './translate.js'

const source = join(import.meta.dirname, '../packages/web/src')

/** Writes the pages into this folder. Returns esbuild's lists of the files that they were made of. */
export async function buildPages(folder) {
  // Customers and students have phones that are older than an owner's browser.
  const older = ['chrome103', 'firefox102', 'safari16']
  const made = []
  for (const language of languages) {
    const translator = createTranslator(language)
    const add = async (name, sources, target) =>
      made.push(await buildPage(join(folder, `${name}.${language}`), sources, target, language, translator))
    await add('store', ['storefront/main.tsx', 'storefront/storefront.css'], older)
    await add('page', ['admin/main.tsx', 'admin/admin.css'], ['chrome123', 'firefox120', 'safari17.5'])
    if (language === 'en') await add('class', ['classroom/main.tsx', 'classroom/classroom.css'], older)
    translator.finish()
  }

  return made
}

async function buildPage(path, sources, target, language, { plugin, sentence }) {
  const { outputFiles, metafile } = await build({
    metafile: true,
    entryPoints: sources.map(file => join(source, file)),
    outdir: source,
    bundle: true,
    write: false,
    minify: true,
    format: 'esm',
    target,
    jsx: 'automatic',
    jsxImportSource: 'preact',
    plugins: [plugin],
    logLevel: 'warning',
  })

  const textOf = ending => outputFiles.find(({ path }) => path.endsWith(ending)).text.trim()
  const script = textOf('.js')
  const style = textOf('.css')

  // A function, because `$&` in the script would mean something in a replacement.
  const html = readFileSync(join(source, 'index.html'), 'utf8')
    .replace('lang="en"', `lang="${language}" data-languages="${languages.join(' ')}"`)
    .replace(/(?<=<noscript>).*(?=<)/, sentence)
    .replace('<!-- style -->', () => `<style>${style}</style>`)
    .replace('<!-- script -->', () => `<script type="module">${script}</script>`)
  const policy = [
    "default-src 'none'",
    `script-src 'sha256-${hash('sha256', script, 'base64')}'`,
    `style-src 'sha256-${hash('sha256', style, 'base64')}'`,
    "connect-src 'self'",
    "img-src 'self' data:",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; ')

  writeFileSync(`${path}.html`, html)
  writeFileSync(`${path}.html.br`, brotliCompressSync(html))
  writeFileSync(`${path}.html.gz`, gzipSync(html, { level: 9 }))
  writeFileSync(`${path}.json`, JSON.stringify({ etag: `"${hash('sha256', html, 'base64url').slice(0, 22)}"`, policy }))

  return metafile
}
