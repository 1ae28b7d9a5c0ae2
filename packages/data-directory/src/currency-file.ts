/** A copy of the shop's currency, because `up` reads its product file before the records are available. */
import { readReplaceableJsonFile, writeFileAtomic } from './files.ts'
import { localFilePath } from './local-files.ts'

/** Returns '' if the shop has no currency, or hasn't run in this directory yet. */
export function readSavedCurrency(dataDirectory: string): Promise<string> {
  return readReplaceableJsonFile(localFilePath(dataDirectory, 'currency'), '')
}

export async function saveCurrency(dataDirectory: string, currency: string): Promise<void> {
  if ((await readSavedCurrency(dataDirectory)) === currency) return
  await writeFileAtomic(localFilePath(dataDirectory, 'currency'), `${JSON.stringify(currency)}\n`)
}
