import { useEffect, useState } from 'preact/hooks'
import { type ApiRequestError, catchApiError } from '../api.ts'

/** `data` is the latest result of `load`, or null until there is one. Loads again whenever `deps` change. */
export function useAsyncData<Data>(load: () => Promise<Data>, deps: readonly unknown[]) {
  const [data, setData] = useState<Data | null>(null)
  const [error, setError] = useState<ApiRequestError | null>(null)

  useEffect(() => {
    let isLatest = true
    void catchApiError(async () => {
      const result = await load()
      if (isLatest) setData(() => result)
    }).then(failure => isLatest && setError(failure))

    return () => {
      isLatest = false
    }
  }, deps)

  return { data, error }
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
