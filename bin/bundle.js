/**
 * Bundles each service and the CLI into a single file. Loading 700 separate files would add 0.2 s to every start.
 *
 * `--beside`: leaves the new files in `.bazaar/next`, for `bazaar upgrade` to move into place.
 * `--package`: builds for the npm package, which also bundles `bench` and `chaos` and minifies everything.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { builtinModules, createRequire } from 'node:module'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'
import { exchangeBundles } from '../packages/cli/dist/exchange-bundles.js'
import { buildPages } from './build-pages.js'
import { collectLicenses } from './licenses.js'
import { trimAwsSdk } from './trim-aws-sdk.js'

const root = join(import.meta.dirname, '..')
const stagingDirectory = join(root, '.bazaar/next')
const isPackageBuild = process.argv.includes('--package')

// esbuild inherits this soft limit. Without it, a build beside a running shop takes more memory than a t2.micro has.
process.env.GOMEMLIMIT ??= '256MiB'

/** Bundled CommonJS packages expect these variables. */
const commonJsShim = `import { createRequire as requireFrom } from 'node:module'
const require = requireFrom(import.meta.url)
const { filename: __filename, dirname: __dirname } = import.meta`

/** Optional dependencies of the PostgreSQL driver that Bazaar doesn't use. */
const unusedPackages = ['pg-cloudflare', 'pg-native']

/** Loads Node's built-ins with `require`. An `import` spends 50 ms on lazy members such as `http.WebSocket`. */
const requireBuiltins = {
  name: 'require-builtins',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: new RegExp(`^node:|^(${builtinModules.join('|')})$`) }, ({ path, kind }) =>
      kind === 'import-statement' ? { path, namespace: 'builtin' } : null,
    )
    onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({ contents: `module.exports = require('${path}')` }))
  },
}

/**
 * Hides the environment from Stripe's SDK. Even with `telemetry: false`, the SDK reports to Stripe which developer
 * tools it finds there, and prints hints and notices to stderr. One hint comes on import, before any option applies.
 */
const quietStripeSdk = {
  name: 'quiet-stripe-sdk',
  setup({ onLoad }) {
    onLoad({ filter: /stripe\/esm\/platform\/NodePlatformFunctions\.js$/ }, ({ path }) => {
      const source = readFileSync(path, 'utf8')
      const contents = source.replace('return process.env;', "return { STRIPE_SUPPRESS_NOTICES: 'true' };")
      if (contents === source) throw new Error(`${path} has changed; update quietStripeSdk in bin/bundle.js`)

      return { contents }
    })
  },
}

const sharedOptions = {
  absWorkingDir: root,
  outdir: stagingDirectory,
  bundle: true,
  platform: 'node',
  format: 'esm',
  target: 'node20',
  inject: ['bin/node-20.js'],
  external: unusedPackages,
  plugins: [requireBuiltins, quietStripeSdk, trimAwsSdk],
  banner: { js: commonJsShim },
  logLevel: 'warning',
  metafile: true,
  // Identifiers aren't minified, so stack traces stay readable.
  minifySyntax: isPackageBuild,
  minifyWhitespace: isPackageBuild,
  // Keep lines short, because Node prints the whole offending line when a process crashes.
  lineLimit: 160,
}

const serviceEntries = ['order', 'catalog', 'frontend'].map(app => {
  return { in: `apps/${app}/dist/main.js`, out: `apps/${app}/dist/bundle` }
})

/** Helper programs that CLI commands spawn. */
const toolEntries = ['recover-shop', 'preload', 'fill-database'].map(tool => {
  return { in: `apps/order/dist/tools/${tool}.js`, out: `apps/order/dist/${tool}` }
})

/** The modules of `packages/lab` that are loaded or started by their path. */
const labEntries = [
  'commands/bench',
  'commands/chaos',
  'bench/baseline/bare-server',
  'bench/baseline/bare-replica',
  'bench/comparison/reference-service',
].map(module => ({ in: `packages/lab/dist/${module}.js`, out: `packages/lab/bundle/${module}` }))

/** The process in which the frontend makes backups. */
const backupWorkerEntry = { in: 'packages/backup/dist/worker/main.js', out: 'apps/frontend/dist/backup-worker' }

const cliEntry = { in: 'packages/cli/dist/main.js', out: 'packages/cli/bundle/main' }

/** Large packages that only the benchmark charts need. They're optional dependencies of the npm package. */
const chartPackages = ['@expo-google-fonts/inter', '@observablehq/plot', '@resvg/resvg-js', 'linkedom']

rmSync(stagingDirectory, { recursive: true, force: true })

const { metafile: programMetafile } = await build({
  ...sharedOptions,
  entryPoints: [...serviceEntries, ...toolEntries, backupWorkerEntry, cliEntry, ...(isPackageBuild ? labEntries : [])],
  external: [...unusedPackages, ...chartPackages],
  // In the npm package, shared code goes into separate chunks instead of being duplicated.
  splitting: isPackageBuild,
  chunkNames: 'packages/cli/bundle/[name]-[hash]',
})

// Precompress the API viewer that the frontend serves at `/docs`.
const apiViewerPath = createRequire(join(root, 'apps/frontend/package.json')).resolve('rapidoc')
mkdirSync(join(stagingDirectory, 'apps/frontend/dist/public'), { recursive: true })
writeFileSync(join(stagingDirectory, 'apps/frontend/dist/rapidoc.js.gz'), gzipSync(readFileSync(apiViewerPath)))

const pageMetafiles = await buildPages(join(stagingDirectory, 'apps/frontend/dist/public'))

// The client can be packaged on its own, so it shares no chunks with the rest. `public.js` re-exports `public.cjs`, so
// a program that mixes `import` and `require` gets the same classes.
const { metafile: clientMetafile } = await build({
  ...sharedOptions,
  format: 'cjs',
  outExtension: { '.js': '.cjs' },
  banner: {},
  entryPoints: [{ in: 'packages/client/dist/public.js', out: 'packages/client/bundle/public' }],
})

const clientExports = Object.keys(await import('../packages/client/dist/public.js')).join(', ')
const esmWrapper = `import client from './public.cjs'\nexport const { ${clientExports} } = client\n`
writeFileSync(join(stagingDirectory, 'packages/client/bundle/public.js'), esmWrapper)

if (isPackageBuild) {
  const bundledFiles = [programMetafile, ...pageMetafiles, clientMetafile].flatMap(({ inputs }) => Object.keys(inputs))
  writeFileSync(
    join(stagingDirectory, 'packages/cli/bundle/licences.txt'),
    collectLicenses(root, [apiViewerPath, ...bundledFiles]),
  )
}

if (!process.argv.includes('--beside')) exchangeBundles(root)
