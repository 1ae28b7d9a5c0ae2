import { useEffect, useState } from 'preact/hooks'
import { startPolling } from '../../shared/api.ts'

/** How often Home's figures and setup steps are refreshed. */
const homePollIntervalMs = 15_000

/** Returns the latest result of `load`, or null until there is one. After a failure, the last result stays. */
export function usePolledData<Data>(load: () => Promise<Data>, deps: readonly unknown[]): Data | null {
  const [data, setData] = useState<Data | null>(null)

  useEffect(() => {
    let isCurrent = true
    const stop = startPolling(homePollIntervalMs, async () => {
      const result = await load()
      if (isCurrent) setData(() => result)
    })

    return () => {
      isCurrent = false
      stop()
    }
  }, deps)

  return data
}
