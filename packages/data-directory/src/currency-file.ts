/** A copy of the remembered `--currency`, because `up` reads its product file before the records are available. */
import { readReplaceableJsonFile, writeFileAtomic } from './files.ts'
import { localFilePath } from './local-files.ts'

/** Returns '' if nothing is remembered. */
export function readSavedCurrency(dataDirectory: string): Promise<string> {
  return readReplaceableJsonFile(localFilePath(dataDirectory, 'currency'), '')
}

export async function saveCurrency(dataDirectory: string, currency: string): Promise<void> {
  if ((await readSavedCurrency(dataDirectory)) === currency) return
  await writeFileAtomic(localFilePath(dataDirectory, 'currency'), `${JSON.stringify(currency)}\n`)
}
