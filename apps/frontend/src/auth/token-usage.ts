import { writeFile } from 'node:fs/promises'
import { readTokenUsage, tokenUsageFilePath } from '@bazaar/data-directory'

/** Returns a function that saves today as the date on which a token was last used on this server. */
export function createTokenUsageRecorder(
  dataDirectory: string,
  warn: (message: string) => void,
): (name: string) => void {
  const path = tokenUsageFilePath(dataDirectory)
  const lastUsedDates = new Map<string, string>()

  const save = async () => {
    const dates = Object.fromEntries([...(await readTokenUsage(dataDirectory)), ...lastUsedDates])
    await writeFile(path, JSON.stringify(dates), { mode: 0o600 })
  }
  let saving = Promise.resolve()

  return name => {
    const today = new Date().toISOString().slice(0, 10)
    if (lastUsedDates.get(name) === today) return

    lastUsedDates.set(name, today)
    saving = saving.then(save).catch(error => warn(error.message))
  }
}
