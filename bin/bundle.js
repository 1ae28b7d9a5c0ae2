/**
 * Bundles each service, and the command, into one file. With 700 separate files, a process would start 0.2 s later.
 *
 * `--beside`: leaves the new files in `.bazaar/next`, and `bazaar upgrade` then replaces the old ones.
 * `--package`: also bundles `bench` and `chaos` for the npm package, and makes all files smaller.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'
import { exchangeBundles } from '../packages/cli/dist/exchange-bundles.js'
import { buildPages } from './build-pages.js'
import { collectLicenses } from './licenses.js'

const root = join(import.meta.dirname, '..')
const next = join(root, '.bazaar/next')
const isPackage = process.argv.includes('--package')

/** Some packages are CommonJS modules, which need these variables. */
const commonJS = `import { createRequire as requireFrom } from 'node:module'
const require = requireFrom(import.meta.url)
const { filename: __filename, dirname: __dirname } = import.meta`

/** Optional packages of the PostgreSQL driver, which Bazaar does not use. */
const neverLoaded = ['pg-cloudflare', 'pg-native']

/** Loads Node's own modules with `require`. An `import` would also load all their lazy parts, such as `http.WebSocket`: 50 ms. */
const requireBuiltins = {
  name: 'require-builtins',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:/ }, ({ path, kind }) =>
      kind === 'import-statement' ? { path, namespace: 'builtin' } : null,
    )
    onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({ contents: `module.exports = require('${path}')` }))
  },
}

const options = {
  absWorkingDir: root,
  outdir: next,
  bundle: true,
  platform: 'node',
  format: 'esm',
  target: 'node20',
  inject: ['bin/node-20.js'],
  external: neverLoaded,
  plugins: [requireBuiltins],
  banner: { js: commonJS },
  logLevel: 'warning',
  metafile: true,
  // The names of functions stay as they are, so that people can read the stack of an error.
  minifySyntax: isPackage,
  minifyWhitespace: isPackage,
  // When a process crashes, Node prints the whole line with the error.
  lineLimit: 160,
}

const services = ['order', 'catalog', 'frontend'].map(app => {
  return { in: `apps/${app}/dist/main.js`, out: `apps/${app}/dist/bundle` }
})

/** Programs that commands of `bazaar` start. */
const tools = ['recover-shop', 'preload', 'fill-database'].map(tool => {
  return { in: `apps/order/dist/tools/${tool}.js`, out: `apps/order/dist/${tool}` }
})

/** The modules of `packages/lab` that are loaded or started by their path. */
const laboratory = [
  'commands/bench',
  'commands/chaos',
  'bench/baseline/bare-server',
  'bench/baseline/bare-replica',
  'bench/comparison/reference-service',
].map(module => ({ in: `packages/lab/dist/${module}.js`, out: `packages/lab/bundle/${module}` }))

const command = { in: 'packages/cli/dist/main.js', out: 'packages/cli/bundle/main' }

/** Large packages that only diagrams need. They are optional dependencies of the npm package. */
const forDiagrams = ['@expo-google-fonts/inter', '@observablehq/plot', '@resvg/resvg-js', 'linkedom']

rmSync(next, { recursive: true, force: true })

const { metafile: ofPrograms } = await build({
  ...options,
  entryPoints: [...services, ...tools, command, ...(isPackage ? laboratory : [])],
  external: [...neverLoaded, ...forDiagrams],
  // In the npm package, code that several programs need is there only once, in files of its own.
  splitting: isPackage,
  chunkNames: 'packages/cli/bundle/[name]-[hash]',
})

// The script that shows the API at `/docs`, compressed for browsers.
const viewer = createRequire(join(root, 'apps/frontend/package.json')).resolve('rapidoc')
mkdirSync(join(next, 'apps/frontend/dist/public'), { recursive: true })
writeFileSync(join(next, 'apps/frontend/dist/rapidoc.js.gz'), gzipSync(readFileSync(viewer)))

const ofPages = await buildPages(join(next, 'apps/frontend/dist/public'))

// The client is a package of its own, so it shares no file with the rest. `public.js` loads the same classes as `public.cjs`, so
// that `import` and `require` can be used in one program.
const { metafile: ofClient } = await build({
  ...options,
  format: 'cjs',
  outExtension: { '.js': '.cjs' },
  banner: {},
  entryPoints: [{ in: 'packages/client/dist/public.js', out: 'packages/client/bundle/public' }],
})

const names = Object.keys(await import('../packages/client/dist/public.js')).join(', ')
const imported = `import client from './public.cjs'\nexport const { ${names} } = client\n`
writeFileSync(join(next, 'packages/client/bundle/public.js'), imported)

if (isPackage) {
  const files = [ofPrograms, ...ofPages, ofClient].flatMap(({ inputs }) => Object.keys(inputs))
  writeFileSync(join(next, 'packages/cli/bundle/licences.txt'), collectLicenses(root, [viewer, ...files]))
}

if (!process.argv.includes('--beside')) exchangeBundles(root)
