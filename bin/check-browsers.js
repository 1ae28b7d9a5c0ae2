/** A static check: fails if a page or the client uses an API that one of its supported browsers lacks. */
import { createApiChecker, listBundledFiles } from '../tools/build/browser-apis.js'
import { adminBrowsers, publicBrowsers } from '../tools/build/browsers.js'

const entryPoints = {
  'web/src/storefront/main.tsx': publicBrowsers,
  'web/src/classroom/main.tsx': publicBrowsers,
  'web/src/api-docs/main.ts': publicBrowsers,
  'web/src/admin/main.tsx': adminBrowsers,
  'client/src/public.ts': publicBrowsers,
}

/** These are in `packages/web/src/admin/polyfills.ts`. */
const adminPolyfills = ['Map.groupBy', 'URL.canParse']

/**
 * The files that use a newer API, but work without it.
 *
 * @type {Record<string, string>}
 */
const optionalUses = {
  'Symbol.dispose': '@preact/signals',
  'Navigator.vibrate': 'classroom-state.ts',
  'FileSystemFileHandle.createWritable': 'download-backup.ts',
}

const pages = Object.entries(entryPoints).map(([entryPoint, browsers]) => ({
  browsers,
  files: listBundledFiles(`packages/${entryPoint}`),
}))
const findNewerApis = createApiChecker(pages.flatMap(({ files }) => files))

for (const { browsers, files } of pages) {
  for (const { name, file } of files.flatMap(file => findNewerApis(file, browsers))) {
    const isPolyfilled = browsers === adminBrowsers && adminPolyfills.includes(name)
    const optionalIn = optionalUses[name]
    if (isPolyfilled || (optionalIn !== undefined && file.includes(optionalIn))) continue

    console.error(
      `${file}: ${name} isn't in all of ${Object.entries(browsers)
        .map(entry => entry.join(' '))
        .join(', ')}`,
    )
    process.exitCode = 1
  }
}
