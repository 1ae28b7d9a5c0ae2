/** Looks up the built-in APIs that a script uses in MDN's compatibility data. Types tell whose method a call is. */
import { createRequire } from 'node:module'
import { join, relative } from 'node:path'
import { buildSync } from 'esbuild'

const root = join(import.meta.dirname, '..')

// The test tools have a version of TypeScript with a compiler API.
const requireTool = createRequire(join(root, 'tools/test/'))
const ts = requireTool('typescript')
const {
  api,
  javascript: { builtins },
} = requireTool('@mdn/browser-compat-data')

/** Returns the files that end up in a page's script, including those of libraries. */
export function listBundledFiles(entryPoint) {
  const { metafile } = buildSync({
    entryPoints: [entryPoint],
    absWorkingDir: root,
    bundle: true,
    format: 'esm',
    metafile: true,
    write: false,
  })
  return Object.values(metafile.outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .flatMap(([file, { bytesInOutput }]) => (bytesInOutput > 0 && /[jt]sx?$/.test(file) ? join(root, file) : []))
}

/** Returns a function that lists what one of `files` uses and some of the browsers lack. */
export function createApiChecker(files) {
  const { options } = ts.convertCompilerOptionsFromJson({
    target: 'esnext',
    module: 'preserve',
    jsx: 'react-jsx',
    jsxImportSource: 'preact',
    allowJs: true,
    strict: true,
    types: [],
  })
  const program = ts.createProgram(files, options)
  const checker = program.getTypeChecker()

  const isBuiltIn = symbol =>
    symbol?.declarations?.some(node => program.isSourceFileDefaultLibrary(node.getSourceFile()))

  /** MDN lists the members of a mixin under the interfaces that have it, so all base types are candidates. */
  const listTypeNames = type => {
    const parents = type.types ?? (type.target ?? type).getBaseTypes() ?? []
    const name = type.symbol?.name.replace(/^Readonly|(Constructor|\BObject)$/, '').replace(/.*\dArray$/, 'TypedArray')
    return [name, ...parents.flatMap(listTypeNames)]
  }

  const findMember = (type, name, receiver) => {
    const owner = checker.getApparentType(type.getNonNullableType())
    if (!isBuiltIn(owner.getProperty(name))) return []

    return [receiver, ...listTypeNames(owner)].map(typeName => {
      const members = builtins[typeName] ?? builtins.Intl[typeName] ?? api[typeName]
      return [
        `${typeName}.${name}`,
        members?.[name] ?? members?.[`${name}_static`] ?? (typeName === 'Window' ? api[name] : undefined),
      ]
    })
  }

  const listCandidates = node => {
    const { parent, text: name } = node
    if (ts.isPropertyAccessExpression(parent) && parent.name === node) {
      return findMember(checker.getTypeAtLocation(parent.expression), name, parent.expression.text)
    }
    if (ts.isBindingElement(parent)) return findMember(checker.getTypeAtLocation(parent.parent), name, '')

    const feature = builtins[name] ?? api[name] ?? api.Window[name]
    return feature && isBuiltIn(checker.getSymbolAtLocation(node)) ? [[name, feature]] : []
  }

  return (file, browsers) => {
    const found = new Set()
    const visit = node => {
      if (ts.isPartOfTypeNode(node)) return
      if (!ts.isIdentifier(node)) return ts.forEachChild(node, visit)

      const [name, feature] = listCandidates(node).find(([, feature]) => feature?.__compat) ?? []
      if (feature && !isSupported(feature.__compat.support, browsers)) found.add(name)
    }

    visit(program.getSourceFile(file))
    return Array.from(found, name => ({ name, file: relative(root, file) }))
  }
}

function isSupported(support, browsers) {
  return Object.entries({ ...browsers, safari_ios: browsers.safari }).every(([browser, oldest]) =>
    [support[browser]]
      .flat()
      .some(
        ({ version_added: added, prefix, alternative_name: alias, flags }) =>
          added && !prefix && !alias && !flags && Number.parseFloat(added.replace('≤', '')) <= Number(oldest),
      ),
  )
}
