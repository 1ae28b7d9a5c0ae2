import { existsSync, readdirSync } from 'node:fs'
import { access, cp, mkdir, open, readFile, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'

/** The online store files that a backup includes: settings and images, but not the secret Stripe API key. */
const backedUpFilePattern = /^(?:settings\.json|pictures\/[0-9a-f]+)$/

/** The online store is backed up to a separate file, so that older releases can still restore the main backup. */
export const getStoreBackupPath = (backupFile: string): string => `${backupFile}.store`

/** Yields the online store's backup, one JSON line per file. */
export async function* serializeStoreFiles(dataDirectory: string): AsyncIterable<string> {
  const storeDirectory = join(dataDirectory, 'store')
  for (const name of readdirSync(storeDirectory, { recursive: true, encoding: 'utf8' })) {
    if (!backedUpFilePattern.test(name)) continue

    const bytes = await readFile(join(storeDirectory, name), 'base64')
    yield `${JSON.stringify({ name, bytes })}\n`
  }
}

/** Restores the online store, unless the data directory already has one. Returns messages to print. */
export async function restoreStore(backupFile: string, dataDirectory: string): Promise<string[]> {
  const path = getStoreBackupPath(backupFile)
  if (!existsSync(path) || existsSync(join(dataDirectory, 'store/settings.json'))) return []

  const stagingDirectory = join(dataDirectory, 'store.restoring')
  try {
    for await (const line of (await open(path)).readLines()) {
      const { name, bytes } = JSON.parse(line) as { name: string; bytes: string }
      if (!backedUpFilePattern.test(name)) throw new Error(`unexpected file ${JSON.stringify(name)}`)

      await mkdir(dirname(join(stagingDirectory, name)), { recursive: true, mode: 0o700 })
      await writeFile(join(stagingDirectory, name), Buffer.from(bytes, 'base64'), { mode: 0o600 })
    }

    // Without its settings, the backup is incomplete.
    await access(join(stagingDirectory, 'settings.json'))
    await cp(stagingDirectory, join(dataDirectory, 'store'), { recursive: true })
    return ['enter your Stripe API key in the admin to reopen the online store']
  } catch (error) {
    return [`${path} cannot be used: ${(error as Error).message}`]
  } finally {
    await rm(stagingDirectory, { recursive: true, force: true })
  }
}
