/**
 * Writes the client's type declarations for the npm package. They are the compiler's own, except for types that are computed from
 * schemas: these are written out, because users would otherwise need the library for schemas. Also writes a `package.json`, so
 * that `npm pack ./packages/client/bundle` makes a package with only the client.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const packages = join(import.meta.dirname, '../packages')
const bundle = join(packages, 'client/bundle')
const types = join(bundle, 'types')

/** The modules of the contract whose types are computed from schemas. */
const computed = ['api', 'product-history']

/** The modules of the contract that the client may use. The others need libraries. */
const contract = [...computed, 'errors', 'status']

rmSync(types, { recursive: true, force: true })
mkdirSync(types, { recursive: true })
const modules = new Set(['public'])

for (const module of modules) {
  const own = withoutRequester(await textOf(module)).replaceAll(
    / from '(?:\.\/(.+)\.ts|@bazaar\/(contract)(?:\/(.+))?|(.+))'/g,
    (_, ...names) => {
      const [name, main, part, library] = names
      if (library !== undefined) throw new Error(`${module}.ts: users of the client would need ${library}`)
      const needed = name ?? part ?? main
      modules.add(needed)

      return ` from './${needed}.js'`
    },
  )

  writeFileSync(join(types, `${module}.d.ts`), own)
  // Programs that load the client with `require` read this file.
  writeFileSync(join(types, `${module}.d.cts`), own.replaceAll(/ from '(.+)\.js'/g, " from '$1.cjs'"))
}

const { name, version, license } = JSON.parse(readFileSync(join(packages, '../package.json'), 'utf8'))

const entry = {
  import: { types: './types/public.d.ts', default: './public.js' },
  require: { types: './types/public.d.cts', default: './public.cjs' },
}

const manifest = { name, version, license, type: 'module', exports: { './client': entry } }
writeFileSync(join(bundle, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)

async function textOf(module) {
  if (module === 'contract') return contract.map(name => `export * from './${name}.ts'\n`).join('')
  if (computed.includes(module)) return typesOf(module, await import(`../packages/contract/dist/${module}.js`))
  const places = ['client', 'contract'].map(part => join(packages, part, 'dist', `${module}.d.ts`))
  return readFileSync(places.find(existsSync), 'utf8')
}

/** Removes the constructor that only the shop's own processes use, because its types need a library. */
function withoutRequester(text) {
  return text.replaceAll(/^import .* from '\.\/request\.ts';\n|^.*\(requester: Requester\);\n/gm, '')
}

/** The types that a module exports, with their comments. Types from schemas are written out. */
function typesOf(module, schemas) {
  const text = readFileSync(join(packages, `contract/dist/${module}.d.ts`), 'utf8')
  const declarations = text.matchAll(/(\/\*\*(?:(?!\*\/).)*\*\/\n)?export declare const (\w+): Type\./gs)
  const comments = new Map(Array.from(declarations, ([, comment = '', name]) => [name, comment]))

  // A type ends at a semicolon, unless the next line is indented or closes a brace.
  const written = text.matchAll(/^(?:export )?type (\w+)[\s\S]*?;\n(?![\s}])/gm)
  const types = Array.from(written, ([type, name]) => {
    if (schemas[name] === undefined) return type
    return `${comments.get(name) ?? ''}export type ${name} = ${typeOf(schemas[name])}\n`
  })

  return types.join('')
}

/** Turns a JSON schema into a TypeScript type. */
function typeOf({ anyOf, const: value, type, items, properties, patternProperties, required = [] }) {
  if (anyOf !== undefined) return anyOf.map(typeOf).join(' | ')
  if (value !== undefined) return JSON.stringify(value)
  if (type === 'integer') return 'number'
  if (type === 'array') return `Array<${typeOf(items)}>`
  if (type !== 'object') return type
  if (patternProperties !== undefined) {
    return `Record<string, ${Object.values(patternProperties).map(typeOf).join(' | ')}>`
  }

  const member = ([name, schema]) => `${name}${required.includes(name) ? '' : '?'}: ${typeOf(schema)}`
  return `{ ${Object.entries(properties).map(member).join('; ')} }`
}
