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

Writes what was tried, how often, and what came of it. Uses all processor cores.
  --seeds N          simulated runs (${seedCounts.knownInSoak})
  --chaos FILE.json  what bazaar chaos --json wrote; may be given more than once
  --out FILE         where to write (docs/reliability.md)`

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

/** What each kind of fault befalls, and what it is called there. */
const faultNames: Readonly<Record<Fault['type'], readonly [place: string, name: string]>> = {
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
  removeFolder: ['Disks', 'folder deleted'],
}

/** What `bazaar chaos --json` writes, as far as it is told here. */
interface Chaos {
  faults: Record<string, number>
  requests: number
  failed: number
  acknowledged: number
  stallMs: { max: number }
  seed: number
  passed: boolean
}

// Reads the files first, so that a wrong name is reported before the long runs.
const chaos: Chaos[] = values.chaos.map(path => JSON.parse(readFileSync(path, 'utf8')))
accessSync(dirname(values.out), constants.W_OK)

const threads = Array.from(
  { length: availableParallelism() },
  () => new Worker(new URL('reliability-worker.ts', import.meta.url)),
)

const bugs = Object.keys(injectedBugs)

const runsToFind = await shareOut('findBug', bugs)
const [cuts = { points: 0, images: 0 }] = await shareOut('crashPoints', [null])

const runs = await shareOut(
  'run',
  Array.from({ length: seeds }, (_, at) => at + 1),
)

await Promise.all(threads.map(thread => thread.terminate()))

const violations = runs.flatMap(({ seed, violation }) =>
  violation === null ? [] : `seed ${seed}: ${violation.split('\n')[0]}`,
)

const missed = bugs.filter((_, at) => runsToFind[at] === null)
writeFileSync(values.out, page())
const isWell = violations.length + missed.length === 0 && chaos.every(({ passed }) => passed)
console.log(`${values.out} is written\n${isWell ? 'all well' : 'FAILED'}`)
process.exitCode = isWell ? 0 : 1

/** Does a task for each input, on whichever thread is free. The results are in the order of the inputs. */
async function shareOut<Task extends keyof Tasks>(task: Task, inputs: readonly Parameters<Tasks[Task]>[0][]) {
  const results: Awaited<ReturnType<Tasks[Task]>>[] = []
  const waiting = inputs.entries()

  const work = async (thread: Worker): Promise<void> => {
    for (const [at, input] of waiting) {
      thread.postMessage([task, input])
      results[at] = (await once(thread, 'message'))[0]
      progress.increment()
    }
  }

  const began = performance.now()
  progress.startStage(task, inputs.length)
  await Promise.all(threads.map(work))
  progress.clear()
  console.log(`${task}: ${formatCount(inputs.length)} in ${((performance.now() - began) / 1000).toFixed(1)} s`)

  return results
}

function page(): string {
  const faults = runs.flatMap(run => run.faults)
  const sum = (figure: 'operations' | 'orders') => formatCount(runs.reduce((sum, run) => sum + run[figure], 0))
  const places = Map.groupBy(Object.entries(faultNames), ([, [place]]) => place)
  const faultLines = Array.from(places, ([place, kinds]) => {
    const counts = kinds.map(
      ([type, [, name]]) => `${name} ${formatCount(faults.filter(fault => fault === type).length)}`,
    )
    return `- **${place}:** ${counts.join(', ')}`
  })

  const outcome =
    violations.length === 0 ? 'I1–I7 held in all.' : `**${violations.length} FAILED:** ${violations.join('; ')}`
  const found =
    missed.length === 0
      ? `Each was found within ${Math.max(...runsToFind.map(Number))} runs.`
      : `**NOT FOUND:** ${missed.join('; ')}.`
  const { known, knownInSoak, fresh } = seedCounts

  return `# Reliability

Can you trust Bazaar with your orders? See what was tried to break its [invariants](design.md#invariants) I1–I7, and repeat it.

## The simulator

The simulator runs the code of all processes with a simulated disk, network and clock. Customers buy while it causes faults. Then it repairs everything and reads back every order. A number, the seed, repeats a run exactly.

${formatCount(seeds)} runs with ${formatCount(faults.length)} faults, ${sum('operations')} requests and ${sum('orders')} orders: ${outcome}

${faultLines.join('\n')}

**Power cuts** before each of a run's ${formatCount(cuts.points)} writes left ${formatCount(cuts.images)} different disks. None lost or doubled a confirmed order.

**Do the checks work?** ${bugs.length} mistakes, such as a missing fsync, were planted one at a time. ${found}

${chaos.length === 0 ? '' : realProcesses()}## Repeat it

\`\`\`sh
./bin/bazaar test --soak    # ${formatCount(knownInSoak)} known seeds and ${fresh} new seeds; otherwise ${known} and ${fresh}
./node_modules/.bin/node test/simulation/replay.ts 7 --trace    # seed 7, step by step
./bin/bazaar chaos --seconds 120 --json chaos.json
./node_modules/.bin/node test/simulation/reliability.ts --seeds ${seeds} --chaos chaos.json    # writes this page
\`\`\`

With \`replay.ts\`, \`--shrink\` reduces a failing run to the faults it needs, and \`--bug NAME\` plants a mistake. See also [failover times](evaluation.md#failover), how to [break a shop by hand](design.md#when-something-fails), and how [a damaged replica returns](design.md#recovery).

## Limits

- **Runs are samples,** not a proof.
- **Not simulated** are PostgreSQL, the store and a disk that lies about fsync.
- **[What is not promised](design.md#what-is-not-promised)** has the rest.
`
}

function realProcesses(): string {
  const rows = chaos.map(({ seed, faults, requests, failed, acknowledged, stallMs, passed }) => {
    const kinds = Object.entries(faults).map(([name, times]) => `${times} ${name}`)
    const counts = [requests, failed, acknowledged, stallMs.max].map(formatCount)
    return [String(seed), kinds.join(', '), ...counts, passed ? 'held' : '**BROKEN**']
  })

  return `## Real processes

\`bazaar chaos\` kills processes (\`kill\`; \`down\` for longer), pauses them, or does \`both\`, and makes disks fail (\`eio\`) or fills them (\`enospc\`). It checks orders, stock, linearizability, and that the replicas' files are identical. It cuts no connections: splits are simulated, and tried in \`test/cluster/three-nodes.test.ts\`.

${formatMarkdownTable(['<seed', '<faults', 'requests', 'failed', 'orders', 'longest wait, ms', '<checks'], rows)}

`
}
