import { parentPort } from 'node:worker_threads'
import { injectedBugs } from './bug-catalog.ts'
import { testCrashPoints } from './crash-points.ts'
import { maxRunsPerBug } from './seeds.ts'
import { simulate } from './simulation.ts'

/** The tasks that reliability.ts distributes among its worker threads. */
const tasks = {
  crashPoints: (_: null) => testCrashPoints(),

  /** A crash of the simulator itself counts as a violation, so that the results of all other seeds aren't lost. */
  async run(seed: number) {
    const toFailedRun = (error: Error) => ({ plan: [], operations: 0, orders: 0, violation: error.message })
    const { plan, operations, orders, violation } = await simulate({ seed }).catch(toFailedRun)
    return { seed, faults: plan.map(({ fault }) => fault.type), operations, orders, violation }
  },

  /** Counts the runs it takes to find an injected bug, starting at seed 1. Returns null if it isn't found. */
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
