import { useEffect, useState } from 'preact/hooks'
import { type ApiRequestError, catchApiError } from '../api.ts'

/** Returns the latest result of `read`, or null at first. Calls `read` again when a dependency in `changes` changes. */
export function useAsyncData<Answer>(read: () => Promise<Answer>, changes: readonly unknown[]): Answer | null {
  const [answer, setAnswer] = useState<Answer | null>(null)
  useEffect(() => {
    let isLatest = true
    void read().then(answer => isLatest && setAnswer(() => answer))
    return () => {
      isLatest = false
    }
  }, changes)

  return answer
}

/** Runs actions for a component. `isBusy` is true while an action runs, and `refusal` is why the shop refused the last one. */
export function useAction() {
  const [error, setRefusal] = useState<ApiRequestError | null>(null)
  const [isBusy, setBusy] = useState(false)

  const run = async (action: () => Promise<unknown>): Promise<boolean> => {
    setRefusal(null)
    setBusy(true)
    const refusal = await catchApiError(action).finally(() => setBusy(false))
    setRefusal(refusal)

    return refusal === null
  }

  return { run, isBusy, error }
}
