import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { buildTopology, defaultClusterSettings } from '@bazaar/cluster'
import { findFreePort } from '../../packages/lab/src/free-port.ts'
import { createTempDirectory } from './temp-directory.ts'
import { waitFor } from './wait.ts'

/**
 * Counts the source files that an order passes through on its way from the route to the disk and back. Run it with
 * `node test/support/trace-order-path.ts [--list]`.
 *
 * V8 coverage records which functions the frontend and the replicas call while one order is placed. Functions that an
 * idle shop also calls, for example to send heartbeats, don't count.
 */

interface Coverage {
  readonly result: readonly { url: string; functions: { functionName: string; ranges: Range[] }[] }[]
}

interface Range {
  readonly startOffset: number
  readonly count: number
}

/** How long the idle shop is observed. It's longer than the interval of any background job. */
const idleMs = 2500

/** A preloaded module that makes V8 write a coverage report and reset its counters on SIGWINCH. */
const coverageHook = `data:text/javascript,import v8 from 'node:v8';process.on('SIGWINCH',()=>v8.takeCoverage())`

const dataDirectory = createTempDirectory()
const getCoverageDirectory = (name: string): string => join(dataDirectory, 'coverage', name)
const port = await findFreePort()

const children = new Map<string, ChildProcess>()

for (const { name, entry, env } of buildTopology({ ...defaultClusterSettings, port, restock: 0 }, dataDirectory)) {
  const args = ['--import', coverageHook, entry.replace('dist/bundle.js', 'src/main.ts')]
  const environment = { PATH: process.env.PATH, ...env, NODE_V8_COVERAGE: getCoverageDirectory(name) }
  mkdirSync(getCoverageDirectory(name), { recursive: true })
  children.set(name, spawn(process.execPath, args, { cwd: dataDirectory, env: environment, stdio: 'ignore' }))
}

const tracedProcesses = [...children.keys()].filter(name => !name.startsWith('catalog'))
let reportCount = 0

/** Returns the functions called since the previous call, each as `path name offset`. */
async function takeCalledFunctions(): Promise<Set<string>> {
  for (const name of tracedProcesses) children.get(name)?.kill('SIGWINCH')
  reportCount++

  const functions = new Set<string>()
  for (const name of tracedProcesses) {
    const coverage = await readLatestReport(name)
    for (const id of listCalledFunctions(coverage)) functions.add(id)
  }

  return functions
}

async function readLatestReport(processName: string): Promise<Coverage> {
  const directory = getCoverageDirectory(processName)
  const files = await waitFor('V8 to start writing the report', () => {
    const names = readdirSync(directory)
    return names.length === reportCount && names
  })

  // Reports are named `coverage-<pid>-<timestamp>-<thread>.json`.
  const getTimestamp = (file: string) => Number(file.split('-')[2])
  const latest = files.sort((a, b) => getTimestamp(a) - getTimestamp(b)).at(-1) as string
  const json = await waitFor('V8 to finish writing the report', () => {
    const text = readFileSync(join(directory, latest), 'utf8')
    return text.endsWith('}') && text
  })

  return JSON.parse(json)
}

function listCalledFunctions(coverage: Coverage): string[] {
  return coverage.result.flatMap(({ url, functions }) => {
    const sourcePath = /(?:apps|packages)\/[^/]+\/src\/.+\.ts$/.exec(url)?.[0]
    if (sourcePath === undefined) return []

    return functions
      .filter(({ ranges }) => (ranges[0]?.count ?? 0) > 0)
      .map(({ functionName, ranges }) => `${sourcePath} ${functionName} ${ranges[0]?.startOffset}`)
  })
}

async function tryPlaceOrder(): Promise<boolean> {
  const headers = { 'content-type': 'application/json' }
  const body = JSON.stringify({ name: 'Tux', quantity: 1 })
  const response = await fetch(`http://127.0.0.1:${port}/orders`, { method: 'POST', headers, body }).catch(() => null)
  return response?.status === 200
}

try {
  await waitFor('the first order to succeed', tryPlaceOrder)

  // Let the followers store and apply that order, then discard everything recorded so far.
  await sleep(idleMs)
  await takeCalledFunctions()

  await sleep(idleMs)
  const idleFunctions = await takeCalledFunctions()

  if (!(await tryPlaceOrder())) throw new Error('the order was not placed')

  const orderFunctions = await takeCalledFunctions()
  const files = new Set([...orderFunctions].filter(name => !idleFunctions.has(name)).map(name => name.split(' ')[0]))
  if (process.argv.includes('--list')) console.log([...files].sort().join('\n'))
  console.log(`an order passes through ${files.size} files`)
} finally {
  for (const child of children.values()) {
    child.kill('SIGKILL')
    if (child.exitCode === null && child.signalCode === null) await once(child, 'exit')
  }
}
