/** `bazaar test` loads this before each test file, whose imports then get what `prepare-tests.js` has prepared. */
import { existsSync, readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { getBundleUrl, getStrippedUrl, testLibraries } from '../tools/build/test-cache.js'

registerHooks({
  resolve(specifier, context, next) {
    // Libraries resolve their own imports, because they may depend on another version.
    if (context.parentURL?.includes('/node_modules/')) return next(specifier, context)

    if (testLibraries.has(specifier)) return { url: getBundleUrl(specifier).href, format: 'module', shortCircuit: true }

    // The sources have no symbolic links, so this skips Node's slower lookup. Node.js still reports a missing file.
    const url = /^\..*\.ts$/.test(specifier) ? new URL(specifier, context.parentURL) : null
    return url !== null && existsSync(url) ? { url: url.href, shortCircuit: true } : next(specifier, context)
  },

  load(url, context, next) {
    const stripped = url.endsWith('.ts') ? getStrippedUrl(readFileSync(new URL(url))) : null
    if (stripped === null || !existsSync(stripped)) return next(url, context)

    return { format: 'module', source: readFileSync(stripped, 'utf8'), shortCircuit: true }
  },
})
