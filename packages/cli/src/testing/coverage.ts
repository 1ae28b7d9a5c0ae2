import { execFileSync } from 'node:child_process'
import { globSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { TestFileOptions } from './run-test-file.ts'

type FileCoverage = Record<'branches' | 'lines', { covered: number; total: number }>

/** `tap report` reads V8's coverage data from this directory. */
const dataDirectory = '.tap/coverage'
const reportDirectory = '.tap/report'
const sourcePatterns = ['{apps,packages}/*/src/**/*.{ts,tsx}', 'infra/lib/**/*.ts']

/** Deletes the last run's coverage, and returns the options that make test files record theirs. */
export function startCoverage(options: TestFileOptions): TestFileOptions {
  const { cwd, env } = options
  for (const path of [dataDirectory, reportDirectory]) rmSync(join(cwd, path), { recursive: true, force: true })

  // V8 doesn't count the branches of code that comes from the compile cache.
  return { ...options, env: { ...env, NODE_V8_COVERAGE: join(cwd, dataDirectory), NODE_DISABLE_COMPILE_CACHE: '1' } }
}

/** Has tap write its report, and returns a table with each package's coverage of the files that the tests loaded. */
export function reportCoverage({ cwd, env }: TestFileOptions): string {
  const sources = globSync(sourcePatterns, { cwd }).sort()
  keepOnlyScripts(join(cwd, dataDirectory), new Set(sources.map(file => pathToFileURL(join(cwd, file)).href)))
  execFileSync(
    'tap',
    ['report', '--no-browser', '--allow-empty-coverage', '--show-full-coverage', 'json-summary', 'html'],
    { cwd, env },
  )

  const summaryPath = join(cwd, reportDirectory, 'coverage-summary.json')
  const summary: Record<string, FileCoverage> = JSON.parse(readFileSync(summaryPath, 'utf8'))
  const rows = [formatRow('coverage', 'branches', 'lines', 'files loaded')]

  for (const [name, files] of Map.groupBy(sources, file => file.replace(/\/(src|lib)\/.*/, ''))) {
    const loaded = files.flatMap(file => summary[join(cwd, file)] ?? [])
    const fileCount = `${loaded.length} of ${files.length}`
    rows.push(formatRow(name, formatPercent(loaded, 'branches'), formatPercent(loaded, 'lines'), fileCount))
  }

  return [...rows, `for each file, see ${reportDirectory}/index.html`].join('\n')
}

/** V8 also records dependencies and bundles, and tap would load all of that into memory at once. */
function keepOnlyScripts(directory: string, urls: ReadonlySet<string>): void {
  for (const name of readdirSync(directory)) {
    const path = join(directory, name)
    try {
      const { result }: { result: { url: string }[] } = JSON.parse(readFileSync(path, 'utf8'))
      writeFileSync(path, JSON.stringify({ result: result.filter(({ url }) => urls.has(url)) }))
    } catch (error) {
      // A test may kill a process while it writes its data.
      if (!(error instanceof SyntaxError)) throw error
      rmSync(path)
    }
  }
}

function formatPercent(files: readonly FileCoverage[], metric: keyof FileCoverage): string {
  const covered = files.reduce((sum, file) => sum + file[metric].covered, 0)
  const total = files.reduce((sum, file) => sum + file[metric].total, 0)
  return total === 0 ? '-' : `${((100 * covered) / total).toFixed(1)}%`
}

function formatRow(name: string, ...cells: string[]): string {
  return name.padEnd(26) + cells.map(cell => cell.padStart(14)).join('')
}
