/**
 * Writes the client's type declarations for the npm package. They're the compiler's output, except that types derived
 * from schemas are spelled out, so users don't need TypeBox. Also writes a `package.json`, so that
 * `npm pack ./packages/client/bundle` produces a client-only package.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { importSource } from './import-source.js'

const packagesDirectory = join(import.meta.dirname, '../packages')
const bundleDirectory = join(packagesDirectory, 'client/bundle')
const typesDirectory = join(bundleDirectory, 'types')

/** The contract modules whose types are derived from schemas. */
const schemaModules = ['alerts', 'api', 'backups', 'buyer', 'email-api', 'image', 'listing', 'product-history']

/** The contract modules that the client may import. The others depend on third-party libraries. */
const contractModules = [...schemaModules, 'email', 'errors', 'status']

/** Each contract module's path without its extension, by name. The package's types are all in one directory. */
const contractPaths = new Map(
  readdirSync(join(packagesDirectory, 'contract/src'), { recursive: true })
    .filter(file => file.endsWith('.ts'))
    .map(file => [basename(file, '.ts'), file.slice(0, -'.ts'.length)]),
)

const importPattern = / from '(.+)'/g
rmSync(typesDirectory, { recursive: true, force: true })
mkdirSync(typesDirectory, { recursive: true })

// The set grows during the loop as imports are discovered.
const modules = new Set(['public'])
for (const module of modules) {
  const source = stripInternalConstructor(await readDeclarations(module))
  const declarations = source.replaceAll(importPattern, (_, specifier) => {
    const isLibrary = !/^(?:\.|@bazaar\/contract)/.test(specifier)
    if (isLibrary) throw new Error(`${module}.ts: users of the client would need ${specifier}`)

    const dependency = basename(specifier, '.ts')
    modules.add(dependency)
    return ` from './${dependency}.js'`
  })

  // Programs that load the client with `require` use the `.d.cts` file.
  writeFileSync(join(typesDirectory, `${module}.d.ts`), declarations)
  writeFileSync(join(typesDirectory, `${module}.d.cts`), declarations.replaceAll(/ from '(.+)\.js'/g, " from '$1.cjs'"))
}

const { name, version, license } = JSON.parse(readFileSync(join(packagesDirectory, '../package.json'), 'utf8'))

const clientExport = {
  import: { types: './types/public.d.ts', default: './public.js' },
  require: { types: './types/public.d.cts', default: './public.cjs' },
}

const manifest = { name, version, license, type: 'module', exports: { './client': clientExport } }
writeFileSync(join(bundleDirectory, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)

async function readDeclarations(module) {
  if (module === 'contract') return contractModules.map(name => `export * from './${name}.ts'\n`).join('')
  if (schemaModules.includes(module))
    return expandModuleTypes(module, await importSource(`packages/contract/src/${contractPaths.get(module)}.ts`))

  const clientPath = join(packagesDirectory, `client/dist/${module}.d.ts`)
  return existsSync(clientPath) ? readFileSync(clientPath, 'utf8') : readContractDeclarations(module)
}

function readContractDeclarations(module) {
  return readFileSync(join(packagesDirectory, `contract/dist/${contractPaths.get(module)}.d.ts`), 'utf8')
}

/** Removes the constructor that only the shop's own processes use, because its types need a library. */
function stripInternalConstructor(text) {
  return text.replaceAll(/^import .* from '\.\/requester\.ts';\n|^.*\(requester: Requester\);\n/gm, '')
}

/** Returns the types that a module exports, with their doc comments. Types derived from schemas are spelled out. */
function expandModuleTypes(module, schemas) {
  const text = readContractDeclarations(module)
  const declarations = text.matchAll(/(\/\*\*(?:(?!\*\/).)*\*\/\n)?export declare const (\w+): Type\./gs)
  const comments = new Map(Array.from(declarations, ([, comment = '', name]) => [name, comment]))

  // A type ends at a semicolon, unless the next line is indented or closes a brace.
  const typeAliases = text.matchAll(/^(?:export )?type (\w+)[\s\S]*?;\n(?![\s}])/gm)
  const types = Array.from(typeAliases, ([type, name]) => {
    if (schemas[name] === undefined) return type
    return `${comments.get(name) ?? ''}export type ${name} = ${schemaToType(schemas[name])}\n`
  })

  return types.join('')
}

/** Turns a JSON schema into a TypeScript type. */
function schemaToType({
  anyOf,
  enum: values,
  const: value,
  type,
  items,
  properties,
  patternProperties,
  required = [],
}) {
  if (anyOf !== undefined) return anyOf.map(schemaToType).join(' | ')
  if (values !== undefined) return values.map(member => JSON.stringify(member)).join(' | ')
  if (value !== undefined) return JSON.stringify(value)
  if (type === 'integer') return 'number'
  if (type === 'array') return `Array<${schemaToType(items)}>`
  if (type !== 'object') return type
  if (patternProperties !== undefined) {
    return `Record<string, ${Object.values(patternProperties).map(schemaToType).join(' | ')}>`
  }

  const formatProperty = ([name, schema]) => `${name}${required.includes(name) ? '' : '?'}: ${schemaToType(schema)}`
  return `{ ${Object.entries(properties).map(formatProperty).join('; ')} }`
}
