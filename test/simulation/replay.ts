import { parseArgs } from 'node:util'
import { injectedBugs } from './bug-catalog.ts'
import { shrink } from './shrink.ts'
import { type SimulationResult, simulate } from './simulation.ts'

const usage = `./node_modules/.bin/node test/simulation/replay.ts SEED [--to SEED] [--slow] [--trace] [--messages] [--shrink] [--bug NAME]

Replays the run with this seed, or every run up to the seed given with --to.
  --slow      make the shop slow instead of faulty
  --trace     print everything that happened
  --messages  also print the messages between replicas
  --shrink    reduce a failing run to as few faults as possible
  --bug NAME  inject a bug: ${Object.keys(injectedBugs).join('; ')}`

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    to: { type: 'string' },
    slow: { type: 'boolean', default: false },
    trace: { type: 'boolean', default: false },
    messages: { type: 'boolean', default: false },
    shrink: { type: 'boolean', default: false },
    bug: { type: 'string' },
    help: { type: 'boolean', short: 'h', default: false },
  },
})

if (values.help) {
  console.log(usage)
  process.exit()
}

const firstSeed = Number(positionals[0])
const lastSeed = Number(values.to ?? firstSeed)
const bug = values.bug === undefined ? {} : injectedBugs[values.bug]

if (!Number.isSafeInteger(firstSeed) || !Number.isSafeInteger(lastSeed) || bug === undefined) {
  console.error(usage)
  process.exit(2)
}

const totals = { seeds: 0, failed: 0, events: 0, operations: 0, orders: 0 }

for (let seed = firstSeed; seed <= lastSeed; seed++) {
  const options = { seed, bug, slow: values.slow, withMessages: values.messages }
  let result = await simulate(options)
  if (result.violation !== null && values.shrink) result = await shrink(result, options)
  if (lastSeed === firstSeed || result.violation !== null) printResult(result)

  totals.seeds++
  if (result.violation !== null) totals.failed++
  for (const name of ['events', 'operations', 'orders'] as const) totals[name] += result[name]
}

const seconds = process.cpuUsage().user / 1e6
if (lastSeed > firstSeed) console.log(`${JSON.stringify(totals)} in ${seconds.toFixed(1)} s of CPU time`)
process.exitCode = totals.failed === 0 ? 0 : 1

function printResult({ seed, violation, plan, trace, digest, events, operations, orders }: SimulationResult): void {
  if (values.trace || values.messages) for (const line of trace) console.log(line)
  if (values.shrink) {
    for (const { at, fault } of plan) console.log(`${at.toFixed(3).padStart(10)} ${JSON.stringify(fault)}`)
  }

  console.log(`seed ${seed}: ${violation ?? 'all invariants hold'}`)
  console.log(`digest ${digest}, ${events} events, ${operations} operations, ${orders} orders, ${plan.length} faults`)
}
