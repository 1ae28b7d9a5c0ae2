/**
 * The oldest browsers that the pages and the client support. The build and `bin/check-browsers.js` both hold to these.
 *
 * List what a page can do without in `bin/check-browsers.js` or `biome.json`.
 */

/** @typedef {{ safari: string, chrome: string, firefox: string }} Browsers */

/** For the storefront, the classroom demo, the API docs, and the client. Customers' phones can be older than staff's. */
export const publicBrowsers = { safari: '15.4', chrome: '111', firefox: '128' }

export const adminBrowsers = { ...publicBrowsers, safari: '16.4' }

/**
 * Returns the options with which esbuild writes only syntax that these browsers have.
 *
 * @param {Browsers} browsers
 * @returns {import('esbuild').BuildOptions}
 */
export function getSyntaxOptions(browsers) {
  return {
    target: Object.entries({ ...browsers, ios: browsers.safari }).map(([name, version]) => name + version),
    // Otherwise, esbuild would leave such a pattern to throw in the browser.
    logOverride: { 'unsupported-regexp': 'error' },
    // Safari has had these since 11.1. esbuild counts only the latest version of Unicode as support.
    supported: { 'regexp-unicode-property-escapes': true },
  }
}

/** CSS that esbuild doesn't rewrite and Biome's `useBaseline` doesn't report, with the first Safari that has it. */
const newerStyles = [
  { pattern: /color-mix\(/, since: 16.2 },
  { pattern: /light-dark\(/, since: 17.5 },
  { pattern: /text-decoration:[\w-]+ [^;}]+/, since: 26.2 },
]

/**
 * @param {string} minifiedStyle
 * @param {Browsers} browsers
 */
export function assertSupportedStyle(minifiedStyle, { safari }) {
  for (const { pattern, since } of newerStyles) {
    const match = pattern.exec(minifiedStyle)
    if (match && Number(safari) < since) throw new Error(`the CSS "${match[0]}" doesn't work in Safari ${safari}`)
  }
}
