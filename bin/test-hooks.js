/** `bazaar test` loads this before each test file, whose imports then get what `prepare-tests.js` has prepared. */
import { existsSync, readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { getBundleUrl, getStrippedUrl, testLibraries } from '../tools/build/test-cache.js'

registerHooks({
  resolve(specifier, context, next) {
    // Libraries resolve their own imports, because they may depend on another version.
    if (context.parentURL?.includes('/node_modules/')) return next(specifier, context)

    if (testLibraries.has(specifier)) return { url: getBundleUrl(specifier).href, format: 'module', shortCircuit: true }
    if (/^\..*\.ts$/.test(specifier)) return { url: new URL(specifier, context.parentURL).href, shortCircuit: true }
    return next(specifier, context)
  },

  load(url, context, next) {
    const stripped = url.endsWith('.ts') ? getStrippedUrl(readFileSync(new URL(url))) : null
    if (stripped === null || !existsSync(stripped)) return next(url, context)

    return { format: 'module', source: readFileSync(stripped, 'utf8'), shortCircuit: true }
  },
})
