import { existsSync, readdirSync } from 'node:fs'
import { access, cp, mkdir, open, readFile, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'

/** The online store's files that a backup includes: settings and pictures, but not the secret Stripe key. */
const copied = /^(?:settings\.json|pictures\/[0-9a-f]+)$/

/** The path of the storefront's backup. It is a separate file, so that old releases can still restore the main backup. */
export const getStoreBackupPath = (copy: string): string => `${copy}.store`

/** The content of the online store's backup file: one line for each of the store's files. */
export async function* serializeStoreFiles(data: string): AsyncIterable<string> {
  const folder = join(data, 'store')
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (copied.test(name)) yield `${JSON.stringify({ name, bytes: await readFile(join(folder, name), 'base64') })}\n`
  }
}

/** Restores the online store from its backup file, unless the folder already has a store. Returns messages for the owner. */
export async function restoreStore(copy: string, data: string): Promise<string[]> {
  const path = getStoreBackupPath(copy)
  if (!existsSync(path) || existsSync(join(data, 'store/settings.json'))) return []

  const folder = join(data, 'store.restoring')
  try {
    for await (const line of (await open(path)).readLines()) {
      const { name, bytes } = JSON.parse(line) as { name: string; bytes: string }
      if (!copied.test(name)) throw new Error(`no store has a file ${JSON.stringify(name)}`)
      await mkdir(dirname(join(folder, name)), { recursive: true, mode: 0o700 })
      await writeFile(join(folder, name), Buffer.from(bytes, 'base64'), { mode: 0o600 })
    }

    await access(join(folder, 'settings.json'))
    await cp(folder, join(data, 'store'), { recursive: true })
    return ['the store opens again after its owner has typed the key of Stripe']
  } catch (error) {
    return [`${path} cannot be used: ${(error as Error).message}`]
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
