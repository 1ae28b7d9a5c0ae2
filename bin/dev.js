/**
 * Runs a throwaway shop with a sample store and the Stripe mock, until Ctrl-C. After an edit, esbuild rebuilds the
 * bundles that include the file, and their processes restart. Start it with `npm run dev`.
 *
 * `--port` or `BAZAAR_PORT` chooses another port. The shop has its own bundles, so tests can run beside it.
 */
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { parseArgs } from 'node:util'
import { ClusterError, getServiceName } from '@bazaar/cluster'
import { exitCodes, parseIntegerOption, terminationSignals } from '@bazaar/terminal'
import { context } from 'esbuild'
import { createLocalSignInLink } from '../packages/cli/src/sign-in/create-link.ts'
import { afterBuild, buildPages } from '../tools/build/build-pages.js'
import { backupWorkerEntry, getServiceEntry, programOptions, services } from '../tools/build/program-options.js'

/**
 * @import { Cluster } from '@bazaar/cluster'
 * @import { BuildContext, BuildOptions, BuildResult } from 'esbuild'
 */

/**
 * The tests have no types, and a computed path keeps them out of the type check.
 *
 * @param {string} path
 */
const importTestHelper = path => import(`../test/${path}.ts`)

const { withBenchmarkShop } = await importTestHelper('benchmarks/benchmark-shop')
const { createPng } = await importTestHelper('support/images')
const { createSampleStore } = await importTestHelper('support/screenshots/sample-store')

/** This isn't the port of `bazaar up`, so both can run at once. */
const defaultPort = process.env.BAZAAR_PORT ?? '8090'
const port = readPort()

/** These bundles are apart from the ones that `bazaar up` and the tests run. */
const buildDirectory = mkdtempSync(join(tmpdir(), 'bazaar-dev-'))
writeFileSync(join(buildDirectory, 'package.json'), '{ "type": "module" }')

/** @type {BuildContext[]} */
const watchers = []
/** @type {Set<string | null>} */
const staleServices = new Set()
let onRebuild = () => {}

const shutdown = new AbortController()
const shutdownRequested = once(shutdown.signal, 'abort')
for (const signal of terminationSignals) process.on(signal, () => shutdown.abort())

try {
  console.log('building')
  await Promise.all([
    ...services.map(service => watchProgram(getServiceEntry(service), service)),
    watchProgram(backupWorkerEntry, null),
    buildPages(join(buildDirectory, 'apps/frontend/dist'), {
      runBuild: options => watch(options, 'frontend'),
      isDraft: true,
    }),
  ])

  /** @param {string | Buffer} chunk */
  const onOutput = chunk => process.stdout.write(chunk)
  staleServices.clear()
  await withBenchmarkShop(serve, { buildDirectory, port, currency: 'USD', isDemo: true, onOutput })
} catch (error) {
  if (!shutdown.signal.aborted) console.error(error instanceof ClusterError ? `bazaar: ${error.message}` : error)
  process.exitCode = 1
} finally {
  await Promise.allSettled(watchers.map(watcher => watcher.dispose()))
  rmSync(buildDirectory, { recursive: true })
}

function readPort() {
  const usage = 'Usage: npm run dev [-- --port PORT]'
  const args = process.argv.slice(3)
  if (args.includes('--help') || args.includes('-h')) {
    console.log(usage)
    process.exit(exitCodes.ok)
  }

  try {
    const { values } = parseArgs({ args, options: { port: { type: 'string' } } })
    return parseIntegerOption('port', values.port ?? defaultPort, 0, 65_535)
  } catch (error) {
    console.error(`bazaar: ${/** @type {Error} */ (error).message}\n${usage}`)
    process.exit(exitCodes.usage)
  }
}

/**
 * Node reads the source maps only of files that it loads after they're turned on, so a loader comes first.
 *
 * @param {{ in: string, out: string }} entry
 * @param {string | null} service
 */
async function watchProgram(entry, service) {
  const outfile = join(buildDirectory, `${entry.out}.mapped.js`)
  await watch({ ...programOptions, entryPoints: [entry.in], outfile, sourcemap: true, sourcesContent: false }, service)

  const loader = `process.setSourceMapsEnabled(true)\nawait import('./${basename(outfile)}')\n`
  writeFileSync(join(buildDirectory, `${entry.out}.js`), loader)
}

/**
 * Resolves after the first successful build. Each later one restarts the processes of `service`, unless it's null.
 *
 * @param {BuildOptions} options
 * @param {string | null} service
 */
async function watch(options, service) {
  /** @type {PromiseWithResolvers<BuildResult>} */
  const built = Promise.withResolvers()
  const handleBuild = afterBuild(result => {
    built.resolve(result)
    staleServices.add(service)
    onRebuild()
  })

  const watcher = await context({ ...options, plugins: [...(options.plugins ?? []), handleBuild] })
  watchers.push(watcher)
  await watcher.watch()
  await Promise.race([built.promise, shutdownRequested])
  shutdown.signal.throwIfAborted()
  return built.promise
}

/** @param {{ cluster: Cluster, url: string, stripe: { url: string } }} target */
async function serve(target) {
  const { cluster, url, stripe } = target
  /** @param {{ width: number, height: number }} size */
  const drawImage = ({ width, height }) => createPng(width, height, 'c9d6ccff')
  await createSampleStore(target, drawImage)
  const signInLink = await createLocalSignInLink(cluster.data, { isRoutine: true })

  console.log(`ready ${url}`)
  console.log(`  admin:  ${signInLink.url}`)
  console.log(`  stripe: ${stripe.url}, a mock`)
  console.log(`  data:   ${cluster.data}, which is deleted when you press Ctrl-C`)

  // The README's order doesn't work here, because the sample store has other products and needs a token.
  const authorization = `-H "Authorization: Bearer $(cat '${cluster.data}/admin-token')"`
  console.log(`  order:  curl ${url}/orders ${authorization} -d '{"name":"LP","quantity":1}'`)

  let restarting = Promise.resolve()
  onRebuild = () => {
    restarting = restarting.then(() => restartStaleProcesses(cluster))
  }
  onRebuild()

  await shutdownRequested
}

/** @param {Cluster} cluster */
async function restartStaleProcesses(cluster) {
  const stale = new Set(staleServices)
  staleServices.clear()

  for (const { name, state } of (await cluster.status()).processes) {
    // The supervisor keeps starting a process that has crashed, so that one gets the new bundle by itself.
    if (state === 'down' || !stale.has(getServiceName(name))) continue

    try {
      await cluster.restart(name)
      console.log(`${name} restarted`)
    } catch (error) {
      // Ctrl-C stops the supervisor in the middle of a restart, which isn't a failure.
      if (shutdown.signal.aborted) return
      console.error(/** @type {Error} */ (error).message)
    }
  }
}
