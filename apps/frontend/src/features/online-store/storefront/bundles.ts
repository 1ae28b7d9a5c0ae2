import { readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type { StorefrontRenderer } from '@bazaar/contract'
import { type BuiltPage, builtPagesDirectory } from '../../../http/pages.ts'

/** The storefront in one language, as `tools/build/build-pages.js` builds it. */
export interface StorefrontBundle {
  readonly renderer: StorefrontRenderer
  /** Every language that the storefront has. */
  readonly languages: readonly string[]
  readonly style: string
  /** The file name under `/assets/`. It has a hash of the script, so browsers can keep it forever. */
  readonly scriptName: string
  readonly script: BuiltPage
}

/** Returns the storefront's bundles by language. */
export function loadStorefrontBundles(): ReadonlyMap<string, StorefrontBundle> {
  const languages = readdirSync(builtPagesDirectory).flatMap(file => /^storefront\.(\w+)\.cjs$/.exec(file)?.[1] ?? [])
  return new Map(languages.map(language => [language, loadBundle(language, languages)]))
}

function loadBundle(language: string, languages: readonly string[]): StorefrontBundle {
  const getPath = (extension: string) => join(builtPagesDirectory, `storefront.${language}.${extension}`)
  const read = (extension: string) => readFileSync(getPath(extension))
  const { version, style } = JSON.parse(read('json').toString())
  const bodies = { br: read('js.br'), gzip: read('js.gz'), identity: read('js') }

  return {
    renderer: createRequire(import.meta.url)(getPath('cjs')),
    languages,
    style,
    scriptName: `storefront.${language}.${version}.js`,
    script: { etag: `"${version}"`, policy: "default-src 'none'", bodies },
  }
}
