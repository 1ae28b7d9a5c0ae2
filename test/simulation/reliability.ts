import { once } from 'node:events'
import { accessSync, constants, readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { dirname, join } from 'node:path'
import { parseArgs } from 'node:util'
import { Worker } from 'node:worker_threads'
import { formatCount, formatMarkdownTable, progress } from '@bazaar/cli/terminal'
import { injectedBugs } from './bug-catalog.ts'
import type { Fault } from './faults.ts'
import type { Tasks } from './reliability-worker.ts'
import { seedCounts } from './seeds.ts'

const usage = `./node_modules/.bin/node test/simulation/reliability.ts [--seeds N] [--chaos FILE.json]… [--out FILE]

Runs the fault tests on all CPU cores and writes a report of the results.
  --seeds N          number of simulated runs (${seedCounts.knownInSoak})
  --chaos FILE.json  output of bazaar chaos --json; can be repeated
  --out FILE         where to write the report (docs/reliability.md)`

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: String(seedCounts.knownInSoak) },
    chaos: { type: 'string', multiple: true, default: [] },
    out: { type: 'string', default: join(import.meta.dirname, '../../docs/reliability.md') },
    help: { type: 'boolean', short: 'h', default: false },
  },
})

const seeds = Number(values.seeds)

if (values.help || !Number.isSafeInteger(seeds) || seeds < 1) {
  console.log(usage)
  process.exit(values.help ? 0 : 2)
}

/** The category and name of each kind of fault in the report. */
const faultNames: Readonly<Record<Fault['type'], readonly [category: string, name: string]>> = {
  kill: ['Processes', 'killed'],
  crash: ['Processes', 'killed in a write or call'],
  pause: ['Processes', 'paused'],
  jump: ['Processes', 'clock jumps'],
  setClock: ['Processes', 'date changed'],
  slow: ['Processes', 'slowed'],
  split: ['Network', 'split'],
  oneWay: ['Network', 'one direction only'],
  ring: ['Network', 'each replica hears one other'],
  cut: ['Network', 'connection broken'],
  powerCut: ['Disks', 'power cut'],
  slowDisk: ['Disks', 'slow'],
  eio: ['Disks', 'fsync fails'],
  fullDisk: ['Disks', 'full'],
  flip: ['Disks', 'bit flipped'],
  removeDirectory: ['Disks', 'folder deleted'],
}

/** The members of the `bazaar chaos --json` output that the report uses. */
interface ChaosReport {
  faults: Record<string, number>
  requests: number
  failed: number
  acknowledged: number
  stallMs: { max: number }
  seed: number
  passed: boolean
}

// The files are checked first, so that a wrong path is reported before the long runs.
const chaosReports: ChaosReport[] = values.chaos.map(path => JSON.parse(readFileSync(path, 'utf8')))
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

const violations = runs.flatMap(({ seed, violation }) =>
  violation === null ? [] : `seed ${seed}: ${violation.split('\n')[0]}`,
)

const missedBugs = bugs.filter((_, index) => runsToFind[index] === null)
writeFileSync(values.out, renderReport())
const passed = violations.length + missedBugs.length === 0 && chaosReports.every(({ passed }) => passed)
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

function renderReport(): string {
  const faults = runs.flatMap(run => run.faults)
  const formatTotal = (metric: 'operations' | 'orders') => formatCount(runs.reduce((sum, run) => sum + run[metric], 0))
  const categories = Map.groupBy(Object.entries(faultNames), ([, [category]]) => category)
  const faultLines = Array.from(categories, ([category, kinds]) => {
    const counts = kinds.map(
      ([type, [, name]]) => `${name} ${formatCount(faults.filter(fault => fault === type).length)}`,
    )
    return `- **${category}:** ${counts.join(', ')}`
  })

  const outcome =
    violations.length === 0 ? 'I1–I8 held in all.' : `**${violations.length} FAILED:** ${violations.join('; ')}`
  const bugSummary =
    missedBugs.length === 0
      ? `Each was found within ${Math.max(...runsToFind.map(Number))} runs.`
      : `**NOT FOUND:** ${missedBugs.join('; ')}.`
  const { known, knownInSoak, fresh } = seedCounts

  return `# Reliability

Can you trust Bazaar with your orders? See what was tried to break its [invariants](design.md#invariants) I1–I8, and repeat it.

## The simulator

The simulator runs the code of all processes with a simulated disk, network and clock. Customers buy while it causes faults. Then it repairs everything and reads back every order. A number, the seed, repeats a run exactly.

${formatCount(seeds)} runs with ${formatCount(faults.length)} faults, ${formatTotal('operations')} requests and ${formatTotal('orders')} orders: ${outcome}

${faultLines.join('\n')}

**Power cuts** before each of a run's ${formatCount(crashPoints.points)} writes left ${formatCount(crashPoints.images)} different disks. None lost or doubled a confirmed order.

**Do the checks work?** ${bugs.length} mistakes, such as a missing fsync, were planted one at a time. ${bugSummary}

${chaosReports.length === 0 ? '' : renderChaosSection()}## Repeat it

\`\`\`sh
./bin/bazaar test --soak    # ${formatCount(knownInSoak)} known seeds and ${fresh} new seeds; otherwise ${known} and ${fresh}
./node_modules/.bin/node test/simulation/replay.ts 7 --trace    # seed 7, step by step
./bin/bazaar chaos --seconds 120 --json chaos.json
./node_modules/.bin/node test/simulation/reliability.ts --seeds ${seeds} --chaos chaos.json    # writes this page
\`\`\`

With \`replay.ts\`, \`--shrink\` reduces a failing run to the faults it needs, and \`--bug NAME\` plants a mistake. See also [failover times](evaluation.md#failover), how to [break a shop by hand](design.md#when-something-fails), and how [a damaged replica returns](design.md#recovery).

## Limits

- **Runs are samples,** not a proof.
- **Not simulated** are PostgreSQL and a disk that lies about fsync. Payments have their own simulation, \`test/store/simulation.test.ts\`.
- **[What is not promised](design.md#what-is-not-promised)** has the rest.
`
}

function renderChaosSection(): string {
  const rows = chaosReports.map(({ seed, faults, requests, failed, acknowledged, stallMs, passed }) => {
    const kinds = Object.entries(faults).map(([name, count]) => `${count} ${name}`)
    const counts = [requests, failed, acknowledged, stallMs.max].map(formatCount)
    return [String(seed), kinds.join(', '), ...counts, passed ? 'held' : '**BROKEN**']
  })

  return `## Real processes

\`bazaar chaos\` kills processes (\`kill\`; \`down\` for longer), pauses them, or does \`both\`, and makes disks fail (\`eio\`) or fills them (\`enospc\`). It checks orders, stock, linearizability, and that the replicas' files are identical. It cuts no connections: splits are simulated, and tried in \`test/cluster/three-nodes.test.ts\`.

${formatMarkdownTable(['<seed', '<faults', 'requests', 'failed', 'orders', 'longest wait, ms', '<checks'], rows)}

`
}
