import { globSync, readFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import t, { type Test } from 'tap'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** Which parts of the project a part may import: each only parts that stand above it in this list. */
const arrows: Record<string, readonly string[]> = {
  'packages/raft': [],
  'packages/contract': [],
  'packages/data-directory': ['packages/contract'],
  'packages/products': ['packages/contract'],
  'packages/client': ['packages/contract'],
  'packages/service': ['packages/data-directory', 'packages/client', 'packages/contract'],
  'packages/web': ['packages/client', 'packages/products', 'packages/contract'],
  'packages/cluster': ['packages/data-directory', 'packages/client', 'packages/contract'],
  'packages/cli': [
    'packages/data-directory',
    'packages/cluster',
    'packages/client',
    'packages/products',
    'packages/contract',
  ],
  'apps/order': [
    'packages/data-directory',
    'packages/service',
    'packages/client',
    'packages/contract',
    'packages/raft',
  ],
  'apps/catalog': ['packages/data-directory', 'packages/service', 'packages/client', 'packages/contract'],
  'apps/frontend': ['packages/data-directory', 'packages/service', 'packages/client', 'packages/contract'],
  'packages/lab': [
    'packages/data-directory',
    'apps/order',
    'packages/cli',
    'packages/cluster',
    'packages/client',
    'packages/contract',
  ],
  infra: ['packages/cli', 'packages/contract'],
}

interface Source {
  /** `apps/order/src/main.ts` */
  path: string
  /** `apps/order` */
  part: string
  text: string
  /** The text without its comments. */
  code: string
  imports: string[]
}

const sources = globSync(['{apps,packages}/*/src/**/*.{ts,tsx}', 'infra/{bin,lib}/**/*.ts'], { cwd: root })
  .sort()
  .map(readSource)

t.ok(sources.length > 50, 'the sources are found')

t.test('imports run one way', async t => {
  none(t, ({ part, imports }) => {
    const allowed = [part, ...(arrows[part] ?? [])]
    if (arrows[part] === undefined) return [`${part} has no place in this test's list of arrows`]
    return imports.filter(name => name.startsWith('@bazaar/') && !allowed.includes(partOf(name)))
  })
})

t.test('what a part may import does not import it in turn', async t => {
  const parts = Object.keys(arrows)
  for (const [at, part] of parts.entries()) {
    t.strictSame(
      arrows[part]?.filter(other => parts.indexOf(other) >= at),
      [],
      part,
    )
  }
})

t.test('no files import each other in a circle', async t => {
  const importsOfFile = new Map(
    sources.map(({ path, imports }) => [path, imports.map(name => join(dirname(path), name))]),
  )

  /** Files from which no circle is reached. */
  const clear = new Set<string>()

  const circleFrom = (path: string, way: readonly string[]): readonly string[] | null => {
    if (way.includes(path)) return [...way.slice(way.indexOf(path)), path]
    if (clear.has(path)) return null

    for (const next of importsOfFile.get(path) ?? []) {
      const circle = circleFrom(next, [...way, path])
      if (circle !== null) return circle
    }

    clear.add(path)
    return null
  }

  none(t, ({ path }) => [circleFrom(path, [])?.join(' → ') ?? []].flat())
})

t.test('what is imported is named in so many words, so that nothing escapes these rules', async t => {
  const loadsLaboratory = 'packages/cli/src/main.ts'
  none(t, ({ path, code }) =>
    path === loadsLaboratory ? [] : (code.match(/\bimport\((?!\s*').*|\b(?:createRequire|require)\(.*/g) ?? []),
  )
})

t.test('a relative import stays in its own part', async t => {
  none(t, ({ path, part, imports }) => {
    const leaves = (name: string) => relative(resolve(root, part), resolve(root, dirname(path), name)).startsWith('..')
    return imports.filter(name => name.startsWith('.') && leaves(name))
  })
})

t.test('the core of Raft needs nothing: no package, no module of Node, no clock, no dice', async t => {
  const world =
    /\b(?:Date\.now|new Date|performance\.|setTimeout|setInterval|setImmediate|Math\.random|process\.|crypto\.)/g
  none(t, ({ part, code, imports }) => {
    if (part !== 'packages/raft') return []
    return [...imports.filter(name => !name.startsWith('./')), ...(code.match(world) ?? [])]
  })
})

t.test('an app reads its environment in one file', async t => {
  none(t, ({ path, part, code }) => {
    const isConfiguration = path === `${part}/src/config.ts` || path === `${part}/src/main.ts`
    return part.startsWith('apps/') && !isConfiguration ? (code.match(/\bprocess\.env\b/g) ?? []) : []
  })
})

t.test('only its main knows which implementation of the replicated log the order service uses', async t => {
  none(t, ({ path, part, imports }) => {
    const knows = /\/src\/(?:main|tools\/[^/]+|(?:raft|postgres)-log\/[^/]+)\.ts$/.test(path)
    return part === 'apps/order' && !knows ? imports.filter(name => /\/(?:raft|postgres)-log\//.test(name)) : []
  })
})

t.test('what a part imports is its own, listed among its dependencies, or of Node and says so', async t => {
  none(t, ({ part, imports }) => {
    const manifest = JSON.parse(readFileSync(resolve(root, part, 'package.json'), 'utf8'))
    const listed = Object.keys({
      ...manifest.dependencies,
      ...manifest.devDependencies,
      ...manifest.optionalDependencies,
    })

    return imports.filter(name => !/^(?:\.|node:)/.test(name) && !listed.includes(packageOf(name)))
  })
})

t.test('what is optional has its types here, for a deployed machine compiles without it', async t => {
  none(t, ({ part, imports }) => {
    const { optionalDependencies = {} } = JSON.parse(readFileSync(resolve(root, part, 'package.json'), 'utf8'))
    const own = sources.filter(source => source.part === part)
    const isDeclared = (name: string) => own.some(({ code }) => code.includes(`declare module '${name}'`))
    return imports.filter(name => Object.hasOwn(optionalDependencies, packageOf(name)) && !isDeclared(name))
  })
})

t.test('a class that a package exports says what it is; a function whose name does needs no comment', async t => {
  const declared = /^export (?:abstract )?class /
  none(t, ({ part, text }) => {
    const lines = text.split('\n')
    const isBare = (line: string, at: number) => declared.test(line) && !(lines[at - 1] ?? '').endsWith('*/')
    // Nobody imports the page.
    return part.startsWith('packages/') && part !== 'packages/web' ? lines.filter(isBare) : []
  })
})

t.test('no exported name means two things', async t => {
  const places = new Map<string, string[]>()
  for (const { path, code } of sources) {
    for (const name of exportedBy(code)) places.set(name, [...(places.get(name) ?? []), path])
  }

  const doubled = [...places].filter(([, paths]) => paths.length > 1)
  t.strictSame(doubled, [])
})

/** One assertion for a rule that holds in every source; what breaks it is shown with its file. */
function none(t: Test, violationsOf: (source: Source) => string[]): void {
  const found = sources.flatMap(source => violationsOf(source).map(violation => `${source.path}: ${violation}`))
  t.strictSame(found, [])
}

function readSource(path: string): Source {
  const text = readFileSync(resolve(root, path), 'utf8')
  const part = path
    .split('/')
    .slice(0, path.startsWith('infra') ? 1 : 2)
    .join('/')
  const code = text.replace(/\/\*[\s\S]*?\*\//g, '').replace(/(^|\s)\/\/.*$/gm, '$1')

  return { path, part, text, code, imports: importsOf(code) }
}

/** The modules that a file names: in statements, in `import(…)`, types and re-exports included. */
function importsOf(code: string): string[] {
  const statements = /(?:^|\n)\s*(?:import|export)\s(?:[^'"`;]*?\sfrom\s)?\s*'([^']+)'/g
  const calls = /\bimport\(\s*'([^']+)'\s*\)/g
  return [...code.matchAll(statements), ...code.matchAll(calls)].map(([, name]) => name ?? '')
}

/** The names that a file declares and exports; what it passes on from another is that one's. A type and its value are one. */
function exportedBy(code: string): ReadonlySet<string> {
  const declared = /^export (?:(?:declare|abstract|async) )*(?:const|let|function\*?|class|interface|type|enum) (\w+)/gm
  const listed = /^export (?:type )?\{([^}]*)\}(?!\s*from)/gm
  const names = [...code.matchAll(listed)].flatMap(([, list = '']) => list.match(/\w+(?=\s*(?:,|$))/g) ?? [])
  return new Set([...Array.from(code.matchAll(declared), ([, name = '']) => name), ...names])
}

/** The part of the project that an import leads to: `packages/client` for `@bazaar/client`. */
function partOf(name: string): string {
  const [, short] = packageOf(name).split('/')
  return Object.keys(arrows).find(part => part.split('/').at(-1) === short) ?? name
}

function packageOf(name: string): string {
  return name
    .split('/')
    .slice(0, name.startsWith('@') ? 2 : 1)
    .join('/')
}
