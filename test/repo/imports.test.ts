import { globSync, readFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import t, { type Test } from 'tap'

const repoRoot = fileURLToPath(new URL('../..', import.meta.url))

/**
 * The workspaces that each workspace may import. They must come before it in this list.
 *
 * Apps import packages, with one exception: the lab replays logs with the order app's domain code, so that its checker
 * can't drift from the product. Nothing imports the lab.
 *
 * Within a workspace, a directory's loose files count as one more folder, so code that the subfolders share goes in a
 * subfolder too. Type imports count toward a cycle.
 */
const allowedImports: Record<string, readonly string[]> = {
  'packages/raft': [],
  'packages/contract': [],
  'packages/data-directory': ['packages/contract'],
  'packages/products': ['packages/contract'],
  'packages/client': ['packages/contract'],
  'packages/backup': ['packages/data-directory', 'packages/client', 'packages/contract'],
  'packages/service': ['packages/data-directory', 'packages/client', 'packages/contract'],
  'packages/web': ['packages/client', 'packages/products', 'packages/contract'],
  'packages/cluster': ['packages/data-directory', 'packages/client', 'packages/contract'],
  'packages/terminal': ['packages/data-directory', 'packages/cluster', 'packages/contract'],
  'packages/cli': [
    'packages/terminal',
    'packages/backup',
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
  'apps/frontend': [
    'packages/backup',
    'packages/data-directory',
    'packages/service',
    'packages/client',
    'packages/contract',
  ],
  'packages/lab': [
    'packages/data-directory',
    'apps/order',
    'packages/terminal',
    'packages/cluster',
    'packages/client',
    'packages/contract',
  ],
  infra: ['packages/cli', 'packages/terminal', 'packages/contract'],
}

const frontendRoot = 'apps/frontend/src/'
const featureList = `${frontendRoot}features/index.ts`

interface SourceFile {
  /** For example, `apps/order/src/main.ts`. */
  path: string
  /** For example, `apps/order`. */
  workspace: string
  /** The text without comments. */
  code: string
  imports: string[]
}

interface Import {
  from: string
  to: string
}

const sourceFiles = globSync(['{apps,packages}/*/src/**/*.{ts,tsx}', 'infra/{bin,lib}/**/*.ts'], { cwd: repoRoot })
  .sort()
  .map(readSourceFile)

const relativeImports: Import[] = sourceFiles.flatMap(({ path, imports }) =>
  imports.filter(name => name.startsWith('.')).map(name => ({ from: path, to: resolveImport(path, name) })),
)

t.ok(sourceFiles.length > 50, 'the source files were found')

t.test("a workspace imports only the workspaces that it's allowed to", async t => {
  assertNoViolations(t, ({ workspace, imports }) => {
    const dependencies = allowedImports[workspace]
    if (dependencies === undefined) return [`${workspace} is missing from allowedImports`]

    const allowed = [workspace, ...dependencies]
    return imports.filter(name => name.startsWith('@bazaar/') && !allowed.includes(findWorkspace(name)))
  })
})

t.test('the allowed imports between workspaces have no cycles', async t => {
  const workspaces = Object.keys(allowedImports)
  for (const [index, workspace] of workspaces.entries()) {
    const laterDependencies = allowedImports[workspace]?.filter(dependency => workspaces.indexOf(dependency) >= index)
    t.strictSame(laterDependencies, [], workspace)
  }
})

t.test('there are no import cycles between files', async t => {
  t.strictSame(findCycles(relativeImports), [])
})

t.test('there are no import cycles between folders, at any depth', async t => {
  const folderImports = relativeImports.map(toFolderImport).filter(({ from, to }) => from !== to)

  t.strictSame(findCycles(folderImports), [])
})

t.test('imports use string literals, so that none escapes these rules', async t => {
  assertNoViolations(t, ({ path, code }) => {
    // The CLI loads the lab's commands by path, and the frontend loads the storefront's server bundles.
    if (path === 'packages/cli/src/main.ts' || path === 'apps/frontend/src/features/online-store/storefront/bundles.ts')
      return []
    return code.match(/\bimport\((?!\s*').*|\b(?:createRequire|require)\(.*/g) ?? []
  })
})

t.test('a relative import stays within its workspace', async t => {
  assertNoViolations(t, ({ path, workspace, imports }) =>
    imports.filter(name => name.startsWith('.') && !resolveImport(path, name).startsWith(`${workspace}/`)),
  )
})

t.test("each of the frontend's features is imported by the list alone, and only through its index.ts", async t => {
  const folders = new Set(sourceFiles.flatMap(({ path }) => /^apps\/frontend\/src\/features\/[^/]+\//.exec(path) ?? []))
  t.ok(folders.size > 0, 'the features were found')

  for (const folder of folders) {
    const fromOutside = relativeImports.filter(({ from, to }) => to.startsWith(folder) && !from.startsWith(folder))
    t.strictSame(fromOutside, [{ from: featureList, to: `${folder}index.ts` }], folder)
  }
})

t.test("only main.ts imports the list of the frontend's features", async t => {
  const importers = relativeImports.filter(({ to }) => to === featureList).map(({ from }) => from)
  t.strictSame(importers, [`${frontendRoot}main.ts`])
})

t.test('of the wiring, a feature imports only the interfaces that are written for it', async t => {
  assertNoViolations(t, ({ path, imports }) => {
    if (!path.startsWith(`${frontendRoot}features/`)) return []
    return imports.filter(name => /\/wiring\/(?!feature(?:-context)?\.ts$)/.test(name))
  })
})

t.test("only http-servers.ts, a feature's index.ts, and other routes import the frontend's routes", async t => {
  const isRoute = (path: string) => path.startsWith(frontendRoot) && /\/routes(?:\.ts$|\/)/.test(path)

  assertNoViolations(t, ({ path, imports }) => {
    if (isRoute(path) || /\/(?:http-servers|index)\.ts$/.test(path)) return []

    // A deps.ts has no routes. It only declares what they need.
    return imports.filter(name => isRoute(resolveImport(path, name)) && !name.endsWith('/deps.ts'))
  })
})

t.test('the contract uses neither files nor sockets', async t => {
  // The functions of node:net that only parse IP addresses are allowed.
  const ipHelperImport = /^import \{(?:\s*isIP(?:v[46])?,?)+\s*\} from 'node:net'$/gm

  assertNoViolations(t, ({ workspace, code }) => {
    if (workspace !== 'packages/contract') return []
    return parseImports(code.replace(ipHelperImport, '')).filter(name => /^node:(?:fs|net)(?:\/|$)/.test(name))
  })
})

t.test('the Raft core uses no packages, Node.js modules, clocks, or randomness', async t => {
  const impureCallPattern =
    /\b(?:Date\.now|new Date|performance\.|setTimeout|setInterval|setImmediate|Math\.random|process\.|crypto\.)/g

  assertNoViolations(t, ({ workspace, code, imports }) => {
    if (workspace !== 'packages/raft') return []
    return [...imports.filter(name => !name.startsWith('./')), ...(code.match(impureCallPattern) ?? [])]
  })
})

t.test('an app reads environment variables only in config.ts or main.ts', async t => {
  assertNoViolations(t, ({ path, workspace, code }) => {
    const mayReadEnv = path === `${workspace}/src/config.ts` || path === `${workspace}/src/main.ts`
    if (!workspace.startsWith('apps/') || mayReadEnv) return []
    return code.match(/\bprocess\.env\b/g) ?? []
  })
})

t.test('in the order app, only main.ts and the tools choose an implementation of the replicated log', async t => {
  assertNoViolations(t, ({ path, workspace, imports }) => {
    const isExempt = /\/src\/(?:main|tools\/[^/]+|(?:raft|postgres)-log\/.+)\.ts$/.test(path)
    if (workspace !== 'apps/order' || isExempt) return []
    return imports.filter(name => /\/(?:raft|postgres)-log\//.test(name))
  })
})

t.test("the order app's main.ts imports only the index.ts of postgres-log, and loads it lazily", async t => {
  const { code = '' } = sourceFiles.find(({ path }) => path === 'apps/order/src/main.ts') ?? {}
  const findPostgresImports = (text: string) => parseImports(text).filter(name => name.includes('/postgres-log/'))
  const eagerCode = code.replace(/^import type [^']+'[^']+'|\bimport\(/gm, '')

  t.strictSame([...new Set(findPostgresImports(code))], ['./postgres-log/index.ts'])
  t.strictSame(findPostgresImports(eagerCode), [])
})

t.test('every import is relative, a declared dependency, or a module with the node: prefix', async t => {
  assertNoViolations(t, ({ workspace, imports }) => {
    const { dependencies, devDependencies, optionalDependencies, imports: aliases } = readManifest(workspace)
    const declaredPackages = Object.keys({ ...dependencies, ...devDependencies, ...optionalDependencies, ...aliases })

    return imports.filter(name => !/^(?:\.|node:)/.test(name) && !declaredPackages.includes(getPackageName(name)))
  })
})

t.test('optional dependencies have local type declarations, because a server compiles without them', async t => {
  assertNoViolations(t, ({ workspace, imports }) => {
    const { optionalDependencies = {} } = readManifest(workspace)
    const workspaceFiles = sourceFiles.filter(file => file.workspace === workspace)
    const isDeclared = (name: string) => workspaceFiles.some(({ code }) => code.includes(`declare module '${name}'`))

    return imports.filter(name => Object.hasOwn(optionalDependencies, getPackageName(name)) && !isDeclared(name))
  })
})

/** Checks a rule against every source file in one assertion, which lists each violation with its file. */
function assertNoViolations(t: Test, findViolations: (file: SourceFile) => string[]): void {
  const violations = sourceFiles.flatMap(file => findViolations(file).map(violation => `${file.path}: ${violation}`))
  t.strictSame(violations, [])
}

/**
 * Lifts an import to the directory where the two paths part. There, each subfolder counts as one unit with everything
 * beneath it (`store/email/`), and the loose files together count as another (`store/*`).
 */
function toFolderImport({ from, to }: Import): Import {
  let parent = dirname(from)
  while (parent !== '.' && !to.startsWith(`${parent}/`)) parent = dirname(parent)

  const getUnit = (path: string) => join(parent, /^[^/]+\//.exec(relative(parent, path))?.[0] ?? '*')
  return { from: getUnit(from), to: getUnit(to) }
}

/** Returns at least one cycle, such as `a → b → a`, if there are any. */
function findCycles(imports: readonly Import[]): string[] {
  const importsBySource = Map.groupBy(imports, ({ from }) => from)
  const visited = new Set<string>()
  const cycles = new Set<string>()

  const visit = (node: string, ancestors: readonly string[]): void => {
    if (ancestors.includes(node)) cycles.add([...ancestors.slice(ancestors.indexOf(node)), node].join(' → '))
    if (visited.has(node)) return

    visited.add(node)
    for (const { to } of importsBySource.get(node) ?? []) visit(to, [...ancestors, node])
  }

  for (const node of importsBySource.keys()) visit(node, [])
  return [...cycles]
}

function readSourceFile(path: string): SourceFile {
  const text = readFileSync(join(repoRoot, path), 'utf8')
  const workspace = path.startsWith('infra/') ? 'infra' : path.split('/').slice(0, 2).join('/')
  const code = text.replace(/\/\*[\s\S]*?\*\//g, '').replace(/(^|\s)\/\/.*$/gm, '$1')

  return { path, workspace, code, imports: parseImports(code) }
}

function readManifest(workspace: string) {
  return JSON.parse(readFileSync(join(repoRoot, workspace, 'package.json'), 'utf8'))
}

/** Returns the specifiers of all static and dynamic imports, including type imports and re-exports. */
function parseImports(code: string): string[] {
  const statements = /(?:^|\n)\s*(?:import|export)\s(?:[^'"`;]*?\sfrom\s)?\s*'([^']+)'/g
  const calls = /\bimport\(\s*'([^']+)'\s*\)/g
  return [...code.matchAll(statements), ...code.matchAll(calls)].map(([, name]) => name ?? '')
}

/** Returns the path of a relative import from the repository root. */
function resolveImport(importerPath: string, specifier: string): string {
  return join(dirname(importerPath), specifier)
}

/** Returns the workspace that an import refers to, such as `packages/client` for `@bazaar/client`. */
function findWorkspace(specifier: string): string {
  const unscopedName = basename(getPackageName(specifier))
  return Object.keys(allowedImports).find(workspace => basename(workspace) === unscopedName) ?? specifier
}

function getPackageName(specifier: string): string {
  const segmentCount = specifier.startsWith('@') ? 2 : 1
  return specifier.split('/').slice(0, segmentCount).join('/')
}
