import { useEffect, useState } from 'preact/hooks'
import { type ApiRequestError, catchApiError } from '../api.ts'

/** Returns the latest result of `load`, or null until there is one. Loads again whenever `deps` change. */
export function useAsyncData<Data>(load: () => Promise<Data>, deps: readonly unknown[]): Data | null {
  const [data, setData] = useState<Data | null>(null)

  useEffect(() => {
    let isLatest = true
    void load().then(result => {
      if (isLatest) setData(() => result)
    })

    return () => {
      isLatest = false
    }
  }, deps)

  return data
}

/** Runs a component's actions. `run` resolves to whether the action succeeded, and `error` holds the last failure. */
export function useAction() {
  const [error, setError] = useState<ApiRequestError | null>(null)
  const [isBusy, setBusy] = useState(false)

  const run = async (action: () => Promise<unknown>): Promise<boolean> => {
    setError(null)
    setBusy(true)

    const failure = await catchApiError(action).finally(() => setBusy(false))
    setError(failure)

    return failure === null
  }

  return { run, isBusy, error }
}
