import { writeFile } from 'node:fs/promises'
import { readTokenUsage, tokenUsageFilePath } from '@bazaar/data-directory'

/** Returns a function that saves today as the date on which a token was last used on this server. */
export async function createTokenUsageRecorder(
  dataDirectory: string,
  warn: (message: string) => void,
): Promise<(name: string) => void> {
  const path = tokenUsageFilePath(dataDirectory)
  const lastUsedDates = await readTokenUsage(dataDirectory)

  return name => {
    const today = new Date().toISOString().slice(0, 10)
    if (lastUsedDates[name] === today) return

    lastUsedDates[name] = today
    writeFile(path, JSON.stringify(lastUsedDates), { mode: 0o600 }).catch(error => warn(error.message))
  }
}
