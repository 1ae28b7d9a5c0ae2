import { onInterrupt, progress } from '@bazaar/cli/terminal'

export interface CleanupStack {
  /** Adds a step of the clean-up, such as stopping a server. The step that was added last runs first. */
  add(step: () => unknown): void
  /** If true, Ctrl-C lets the running work stop by itself before the clean-up starts. If false, the clean-up starts at once. */
  shouldWaitForWork: boolean
}

/** Runs `work`, and then the steps that it has added to `cleanUp`, also after an error or Ctrl-C. */
export function withCleanup<Result>(work: (cleanUp: CleanupStack) => Promise<Result>): Promise<Result> {
  const steps: (() => unknown)[] = []
  const cleanUp: CleanupStack = { add: step => steps.push(step), shouldWaitForWork: false }
  let cleaning = Promise.resolve()

  const clean = (): Promise<void> => {
    progress.clear()
    for (const step of steps.splice(0).reverse()) cleaning = cleaning.finally(step)
    return cleaning
  }

  const forget = onInterrupt(async () => void (await (cleanUp.shouldWaitForWork ? finished : clean())))
  const finished: Promise<Result> = work(cleanUp).finally(clean)
  return finished.finally(forget)
}
