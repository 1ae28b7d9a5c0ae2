import { existsSync, readdirSync } from 'node:fs'
import { mkdir, open, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'

/** The online store's files that a backup includes: settings and pictures, but not the secret Stripe key. */
const copied = /^(?:settings\.json|pictures\/[0-9a-f]+)$/

/** The storefront's settings and pictures go into a second backup file, because old releases reject them in the main file. */
export const fileBeside = (copy: string): string => `${copy}.store`

/** The content of the online store's backup file: one line for each of the store's files. */
export async function* storeLines(data: string): AsyncIterable<string> {
  const folder = join(data, 'store')
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (copied.test(name)) yield `${JSON.stringify({ name, bytes: await readFile(join(folder, name), 'base64') })}\n`
  }
}

/** Restores the online store from its backup file, unless the folder already has a store. Returns messages for the owner. */
export async function restoreStore(copy: string, data: string): Promise<string[]> {
  const path = fileBeside(copy)
  if (!existsSync(path) || existsSync(join(data, 'store/settings.json'))) return []
  const file = await open(path)
  for await (const line of file.readLines()) {
    const { name, bytes } = JSON.parse(line) as { name: string; bytes: string }
    if (!copied.test(name)) throw new Error(`${path} has a file that belongs to no store: ${JSON.stringify(name)}`)
    const to = join(data, 'store', name)
    await mkdir(dirname(to), { recursive: true, mode: 0o700 })
    await writeFile(to, Buffer.from(bytes, 'base64'), { mode: 0o600 })
  }
  return ['the store opens again after its owner has typed the key of Stripe']
}
