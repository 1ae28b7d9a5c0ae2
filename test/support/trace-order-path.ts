import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { buildTopology, defaultSettings } from '@bazaar/cluster'
import { waitFor } from './wait.ts'

/**
 * `node test/support/trace-order-path.ts [--list]`: how many source files an order passes on its way from the route to the disk and back.
 * V8 notes which functions of the front-end and the replicas are called while one order is placed; those that an idle shop
 * calls as well, as for its heartbeats, do not count.
 */

interface Coverage {
  readonly result: readonly { url: string; functions: { functionName: string; ranges: Range[] }[] }[]
}

interface Range {
  readonly startOffset: number
  readonly count: number
}

/** So long the idle shop is watched: longer than the pause between any two things that it does by itself. */
const idleMs = 2500

/** Has V8 write what was called since the last time, and begin anew. */
const onSignal = `data:text/javascript,import v8 from 'node:v8';process.on('SIGWINCH',()=>v8.takeCoverage())`

const data = mkdtempSync(join(tmpdir(), 'bazaar-path-'))
const coverageOf = (name: string): string => join(data, 'coverage', name)
const probe = createServer().listen(0, '127.0.0.1')
await once(probe, 'listening')
const { port } = probe.address() as AddressInfo
probe.close()

const children = new Map<string, ChildProcess>()

for (const { name, entry, env } of buildTopology({ ...defaultSettings, port, restock: 0 }, data)) {
  const args = ['--import', onSignal, entry.replace('bundle.js', 'main.js')]
  const environment = { PATH: process.env.PATH, ...env, NODE_V8_COVERAGE: coverageOf(name) }
  mkdirSync(coverageOf(name), { recursive: true })
  children.set(name, spawn(process.execPath, args, { cwd: data, env: environment, stdio: 'ignore' }))
}

const watched = [...children.keys()].filter(name => !name.startsWith('catalog'))
let reports = 0

/** The functions called since the last time, as `path function place`. */
async function called(): Promise<Set<string>> {
  for (const name of watched) children.get(name)?.kill('SIGWINCH')
  reports++
  const files = await waitFor('V8 writes what was called', () => {
    const written = watched.map(name => {
      return readdirSync(coverageOf(name)).sort((one, other) => Number(one.split('-')[2]) - Number(other.split('-')[2]))
    })
    return written.every(({ length }) => length === reports) && written
  })

  const functions = new Set<string>()
  for (const [at, name] of watched.entries()) {
    const text = await waitFor('the report is whole', () => {
      const text = readFileSync(join(coverageOf(name), files[at]?.at(-1) as string), 'utf8')
      return text.endsWith('}') && text
    })

    for (const { url, functions: those } of (JSON.parse(text) as Coverage).result) {
      const path = /\/((?:apps|packages)\/[^/]+)\/dist\/(.+)\.js$/.exec(url)
      for (const { functionName, ranges } of path === null ? [] : those) {
        if ((ranges[0]?.count ?? 0) > 0) {
          functions.add(`${path?.[1]}/src/${path?.[2]}.ts ${functionName} ${ranges[0]?.startOffset}`)
        }
      }
    }
  }

  return functions
}

async function order(): Promise<boolean> {
  const headers = { 'content-type': 'application/json' }
  const body = JSON.stringify({ name: 'Tux', quantity: 1 })
  const answer = await fetch(`http://127.0.0.1:${port}/orders`, { method: 'POST', headers, body }).catch(() => null)
  return answer?.status === 200
}

try {
  await waitFor('an order is answered', order)
  // The last follower has it by then, and the replicas have noted it.
  await sleep(idleMs)
  await called()
  await sleep(idleMs)

  const idle = await called()
  if (!(await order())) throw new Error('the order was not placed')

  const busy = await called()
  const files = new Set([...busy].filter(name => !idle.has(name)).map(name => name.split(' ')[0]))
  if (process.argv.includes('--list')) console.log([...files].sort().join('\n'))
  console.log(`${files.size} files are on the way of an order`)
} finally {
  for (const child of children.values()) {
    child.kill('SIGKILL')
    if (child.exitCode === null && child.signalCode === null) await once(child, 'exit')
  }

  rmSync(data, { recursive: true, force: true })
}
