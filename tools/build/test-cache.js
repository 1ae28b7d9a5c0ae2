/** Says where `bin/prepare-tests.js` puts what `bin/test-hooks.js` loads. */
import { hash } from 'node:crypto'

/** The libraries that `bazaar test` bundles, each with a package that depends on it. */
export const testLibraries = new Map([
  ['tap', { dependent: 'tools/test' }],
  ['typebox', { dependent: 'packages/contract' }],
  ['stripe', { dependent: 'apps/frontend' }],
  ['nodemailer', { dependent: 'apps/frontend' }],
  ['image-size', { dependent: 'apps/frontend' }],
  ['markdown-it', { dependent: 'apps/frontend' }],
  ['fastify', { dependent: 'apps/frontend', isCommonJs: true }],
  ['ajv', { dependent: 'packages/service', isCommonJs: true }],
  ['undici', { dependent: 'packages/client', isCommonJs: true }],
])

/**
 * The path includes `node_modules/@tapjs`, because tap leaves such files out of its stack traces.
 *
 * @param {string} name
 */
export const getBundleUrl = name => new URL(`../../.bazaar/node_modules/@tapjs/libraries/${name}.mjs`, import.meta.url)

/**
 * Where a TypeScript source is kept without its types. The name is the source's hash, so a copy is never out of date.
 *
 * @param {Buffer} source
 */
export const getStrippedUrl = source => new URL(`../../.bazaar/stripped/${hash('sha1', source)}.js`, import.meta.url)
