/**
 * Bundles the large libraries and strips the sources' types once, so that each test file starts faster. A test file
 * also runs without this, as in `npx tap FILE`.
 */
import { existsSync, globSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { createRequire, stripTypeScriptTypes } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { getBundleUrl, getStrippedUrl, testLibraries } from '../tools/build/test-cache.js'

const root = join(import.meta.dirname, '..')

/**
 * Some of tap's modules look for files next to their own, so they keep their original URL in the bundle.
 *
 * @type {import('esbuild').Plugin}
 */
const keepModuleUrls = {
  name: 'keep-module-urls',
  setup({ onLoad }) {
    onLoad({ filter: /\/(@tapjs\/[^/]+|tcompare)\/dist\/.*\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path))),
    }))
  },
}

for (const [name, { dependent, isCommonJs }] of testLibraries) {
  const directory = join(root, dependent)
  const { outputFiles } = await build({
    absWorkingDir: directory,
    ...(isCommonJs ? { stdin: wrapCommonJs(name, directory) } : { entryPoints: [name] }),
    write: false,
    bundle: true,
    platform: 'node',
    format: 'esm',
    keepNames: true,
    plugins: [keepModuleUrls],
    banner: { js: "const require = process.getBuiltinModule('module').createRequire(import.meta.url)" },
    logLevel: 'error',
  })
  for (const { text } of outputFiles) replaceFile(getBundleUrl(name), text)
}

for (const file of globSync('{apps/*,packages/*,infra,.}/{src,lib,scripts,test}/**/*.ts', { cwd: root })) {
  const source = readFileSync(join(root, file))
  const url = getStrippedUrl(source)
  if (existsSync(url)) continue

  try {
    replaceFile(url, stripTypeScriptTypes(source.toString()))
  } catch (error) {
    // The tests that import the file report a syntax error, with its name.
    if (!(error instanceof SyntaxError)) throw error
  }
}

/**
 * esbuild would give a CommonJS library only a default export, so this entry point adds the named ones.
 *
 * @param {string} name
 * @param {string} resolveDir
 */
function wrapCommonJs(name, resolveDir) {
  const library = createRequire(join(resolveDir, 'package.json'))(name)
  const names = Object.keys(library).filter(key => key !== 'default')
  const contents = `const library = require('${name}'); export default library; export const { ${names} } = library`
  return { contents, resolveDir }
}

/**
 * Another test run may be reading the file, so it's replaced in one step.
 *
 * @param {URL} url
 * @param {string} text
 */
function replaceFile(url, text) {
  const path = fileURLToPath(url)
  const draft = `${path}.${process.pid}`

  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(draft, text)
  renameSync(draft, path)
}
