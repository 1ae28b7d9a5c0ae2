import { onInterrupt, progress } from '@bazaar/terminal'

export interface CleanupStack {
  /** Adds a cleanup step, such as stopping a server. Steps run in reverse order. */
  add(step: () => unknown): void
  /** Whether Ctrl-C waits for the running work to stop by itself before the cleanup starts. */
  shouldWaitForWork: boolean
}

/** Runs `work` and then the cleanup steps that it added, even after an error or Ctrl-C. */
export function withCleanup<Result>(work: (cleanup: CleanupStack) => Promise<Result>): Promise<Result> {
  const steps: (() => unknown)[] = []
  const cleanup: CleanupStack = { add: step => steps.push(step), shouldWaitForWork: false }
  let pendingSteps = Promise.resolve()

  const runSteps = (): Promise<void> => {
    progress.clear()
    for (const step of steps.splice(0).reverse()) pendingSteps = pendingSteps.finally(step)
    return pendingSteps
  }

  const removeInterruptHandler = onInterrupt(async () => {
    if (cleanup.shouldWaitForWork) await finished
    else await runSteps()
  })

  const finished: Promise<Result> = work(cleanup).finally(runSteps)
  return finished.finally(removeInterruptHandler)
}
