import { parentPort } from 'node:worker_threads'
import { injectedBugs } from './bug-catalog.ts'
import { testCrashPoints } from './crash-points.ts'
import { maxRunsPerBug } from './seeds.ts'
import { simulate } from './simulation.ts'

/** The work that reliability.ts shares out between its threads. */
const tasks = {
  crashPoints: (_: null) => testCrashPoints(),

  /** An error of the simulator itself counts as a violation, so that it does not cost the results of all other seeds. */
  async run(seed: number) {
    const failed = (error: Error) => ({ plan: [], operations: 0, orders: 0, violation: error.message })
    const { plan, operations, orders, violation } = await simulate({ seed }).catch(failed)
    return { seed, faults: plan.map(({ fault }) => fault.type), operations, orders, violation }
  },

  /** How many runs it takes to find a planted bug, from seed 1 on; null if it is not found. */
  async findBug(name: string): Promise<number | null> {
    for (let seed = 1; seed <= maxRunsPerBug; seed++) {
      if ((await simulate({ seed, bug: injectedBugs[name] })).violation !== null) return seed
    }
    return null
  },
}

export type Tasks = typeof tasks

parentPort?.on('message', async ([task, input]: [keyof Tasks, never]) =>
  parentPort?.postMessage(await tasks[task](input)),
)
