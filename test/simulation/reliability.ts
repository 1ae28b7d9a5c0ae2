import { once } from 'node:events'
import { accessSync, constants, readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { dirname, join } from 'node:path'
import { parseArgs } from 'node:util'
import { Worker } from 'node:worker_threads'
import { formatCount, progress } from '@bazaar/terminal'
import { injectedBugs } from './bug-catalog.ts'
import { type ChaosSummary, renderReliabilityReport } from './reliability-report.ts'
import type { Tasks } from './reliability-worker.ts'
import { seedCounts } from './seeds.ts'

const usage = `./node_modules/.bin/node test/simulation/reliability.ts [--seeds N] [--chaos FILE.json]… [--out FILE]

Runs the fault tests on all CPU cores and writes a report of the results.
  --seeds N          number of simulated runs (${seedCounts.knownInSoak})
  --chaos FILE.json  output of bazaar chaos --json; can be repeated
  --out FILE         where to write the report (docs/internals/reliability.md)`

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: String(seedCounts.knownInSoak) },
    chaos: { type: 'string', multiple: true, default: [] },
    out: { type: 'string', default: join(import.meta.dirname, '../../docs/internals/reliability.md') },
    help: { type: 'boolean', short: 'h', default: false },
  },
})

const seeds = Number(values.seeds)

if (values.help || !Number.isSafeInteger(seeds) || seeds < 1) {
  console.log(usage)
  process.exit(values.help ? 0 : 2)
}

// The files are checked first, so that a wrong path is reported before the long runs.
const chaosReports: ChaosSummary[] = values.chaos.map(path => JSON.parse(readFileSync(path, 'utf8')))
accessSync(dirname(values.out), constants.W_OK)

const threads = Array.from(
  { length: availableParallelism() },
  () => new Worker(new URL('reliability-worker.ts', import.meta.url)),
)

const bugs = Object.keys(injectedBugs)

const runsToFind = await runInParallel('findBug', bugs)
const [crashPoints = { points: 0, images: 0 }] = await runInParallel('crashPoints', [null])

const runs = await runInParallel(
  'run',
  Array.from({ length: seeds }, (_, index) => index + 1),
)

await Promise.all(threads.map(thread => thread.terminate()))

writeFileSync(values.out, renderReliabilityReport({ seeds, bugs, runsToFind, crashPoints, runs, chaosReports }))

const passed =
  runs.every(run => run.violation === null) && !runsToFind.includes(null) && chaosReports.every(report => report.passed)
console.log(`wrote ${values.out}\n${passed ? 'all checks passed' : 'FAILED'}`)
process.exitCode = passed ? 0 : 1

/** Runs a task for each input, on whichever thread is free. The results are in the order of the inputs. */
async function runInParallel<Task extends keyof Tasks>(task: Task, inputs: readonly Parameters<Tasks[Task]>[0][]) {
  const results: Awaited<ReturnType<Tasks[Task]>>[] = []
  const queue = inputs.entries()

  const work = async (thread: Worker): Promise<void> => {
    for (const [index, input] of queue) {
      thread.postMessage([task, input])
      results[index] = (await once(thread, 'message'))[0]
      progress.increment()
    }
  }

  const startedAt = performance.now()
  progress.startStage(task, inputs.length)
  await Promise.all(threads.map(work))
  progress.clear()
  console.log(`${task}: ${formatCount(inputs.length)} in ${((performance.now() - startedAt) / 1000).toFixed(1)} s`)

  return results
}
