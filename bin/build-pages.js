/**
 * Builds the admin, the classroom demo, and the API docs. Each page becomes one compressed HTML file per language,
 * with its styles and script inlined, and a Content-Security-Policy that lists their hashes. The storefront is rendered
 * by the frontend, so it becomes a script for browsers and a module for the server.
 */
import { hash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { brotliCompressSync, gzipSync } from 'node:zlib'
import { build } from 'esbuild'
import { createTranslator, languages } from './translate.js'

const sourceDirectory = join(import.meta.dirname, '../packages/web/src')
const etagLength = 22

// Customers' and students' phones can be older than the browsers that staff use.
const olderBrowsers = ['chrome103', 'firefox102', 'safari16']
const recentBrowsers = ['chrome123', 'firefox120', 'safari17.5']

/** The Preact apps. `name` is the prefix of the output files, which the frontend looks up in `http/pages.ts`. */
const apps = [
  { name: 'page', entryPoints: ['admin/main.tsx', 'admin/admin.css'], target: recentBrowsers, languages },
  {
    name: 'class',
    entryPoints: ['classroom/main.tsx', 'classroom/classroom.css'],
    target: olderBrowsers,
    languages: ['en'],
  },
]

/** Writes the pages to this directory. Returns esbuild's metafiles, which list the sources that went into them. */
export async function buildPages(outputDirectory) {
  const metafiles = []
  for (const language of languages) {
    const translator = createTranslator(language)
    metafiles.push(...(await buildStorefront(outputDirectory, language, translator)))
    for (const app of apps) {
      if (app.languages.includes(language)) metafiles.push(await buildApp(outputDirectory, app, language, translator))
    }
    translator.finish()
  }

  metafiles.push(await buildApiDocs(outputDirectory))
  return metafiles
}

async function buildApp(outputDirectory, { name, entryPoints, target }, language, translator) {
  const { script, style, metafile } = await bundle(entryPoints, target, [translator.plugin])
  const template = readFileSync(join(sourceDirectory, 'index.html'), 'utf8')
    .replace('lang="en"', `lang="${language}" data-languages="${languages.join(' ')}"`)
    .replace(/(?<=<noscript>).*(?=<)/, translator.sentence)

  writePage(join(outputDirectory, `${name}.${language}`), inlineAssets(template, script, style), [
    "default-src 'none'",
    `script-src ${toHashSource(script)}`,
    `style-src ${toHashSource(style)}`,
    "connect-src 'self'",
    "img-src 'self' data:",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ])

  return metafile
}

/** Writes the files that the frontend loads in `storefront/bundles.ts`. */
async function buildStorefront(outputDirectory, language, translator) {
  const basePath = join(outputDirectory, `storefront.${language}`)
  const entryPoints = ['storefront/main.tsx', 'storefront/storefront.css']
  const { script, style, metafile } = await bundle(entryPoints, olderBrowsers, [translator.plugin])
  const version = hash('sha256', script, 'base64url').slice(0, etagLength)

  writeCompressed(`${basePath}.js`, script)
  writeFileSync(`${basePath}.json`, JSON.stringify({ version, style }))

  const server = await build({
    metafile: true,
    entryPoints: [join(sourceDirectory, 'storefront/server.tsx')],
    outfile: `${basePath}.cjs`,
    bundle: true,
    format: 'cjs',
    target: 'node20',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    plugins: [translator.plugin],
    logLevel: 'warning',
    // In a browser, `shared/i18n.ts` reads these from the page.
    define: {
      'document.documentElement.lang': JSON.stringify(language),
      'document.documentElement.dataset.languages': JSON.stringify(languages.join(' ')),
      'navigator.languages': '[]',
    },
  })

  // Loading the module fails the build if a page imports code that only runs in a browser.
  createRequire(import.meta.url)(`${basePath}.cjs`)

  return [metafile, server.metafile]
}

/** The API docs have a looser policy, because RapiDoc loads as a separate script and uses `style` attributes. */
async function buildApiDocs(outputDirectory) {
  const { script, style, metafile } = await bundle(['api-docs/main.ts', 'api-docs/api-docs.css'], olderBrowsers)
  const template = readFileSync(join(sourceDirectory, 'api-docs/index.html'), 'utf8')

  writePage(join(outputDirectory, 'api-docs.en'), inlineAssets(template, script, style), [
    "default-src 'none'",
    `script-src 'self' ${toHashSource(script)}`,
    `style-src 'self' ${toHashSource(style)}`,
    "style-src-attr 'unsafe-inline'",
    "img-src 'self' data:",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ])

  return metafile
}

async function bundle(entryPoints, target, plugins = []) {
  const { outputFiles, metafile } = await build({
    metafile: true,
    entryPoints: entryPoints.map(file => join(sourceDirectory, file)),
    outdir: sourceDirectory,
    bundle: true,
    write: false,
    minify: true,
    format: 'esm',
    target,
    jsx: 'automatic',
    jsxImportSource: 'preact',
    plugins,
    logLevel: 'warning',
  })

  const getOutput = extension => outputFiles.find(({ path }) => path.endsWith(extension)).text.trim()
  return { script: getOutput('.js'), style: getOutput('.css'), metafile }
}

function inlineAssets(template, script, style) {
  // The replacements are functions, because `$&` has a special meaning in a replacement string.
  return template
    .replace('<!-- style -->', () => `<style>${style}</style>`)
    .replace('<!-- script -->', () => `<script type="module">${script}</script>`)
}

function toHashSource(content) {
  return `'sha256-${hash('sha256', content, 'base64')}'`
}

/** Writes the HTML in each encoding, and a JSON file with the page's ETag and Content-Security-Policy. */
function writePage(basePath, html, policyDirectives) {
  const etag = `"${hash('sha256', html, 'base64url').slice(0, etagLength)}"`

  writeCompressed(`${basePath}.html`, html)
  writeFileSync(`${basePath}.json`, JSON.stringify({ etag, policy: policyDirectives.join('; ') }))
}

function writeCompressed(path, text) {
  writeFileSync(path, text)
  writeFileSync(`${path}.br`, brotliCompressSync(text))
  writeFileSync(`${path}.gz`, gzipSync(text, { level: 9 }))
}
