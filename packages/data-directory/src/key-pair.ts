import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { writeFileAtomic } from './files.ts'
import { localFilePath } from './local-files.ts'

/** The paths of a server's certificate chain and of its private key, both in PEM format. */
export interface KeyPairFiles {
  cert: string
  key: string
}

/** The contents of the two files. */
export interface KeyPair {
  cert: string
  key: string
}

/** The last pair that worked, with the paths that it was read from. */
interface SavedKeyPair {
  files: KeyPairFiles
  pair: KeyPair
}

/** Reads both files for a TLS server. Throws an error that says which file is unusable and why. */
export function readKeyPair(files: KeyPairFiles): KeyPair {
  const pair = { cert: readFileSync(files.cert, 'utf8'), key: readFileSync(files.key, 'utf8') }
  validateKeyPair(pair, files)

  return pair
}

/**
 * Like `readKeyPair`, but if the files are unusable, as in the middle of a renewal, returns the last pair that was
 * saved for the same paths. `problem` then says what is wrong with the files.
 */
export function readKeyPairOrSaved(
  files: KeyPairFiles,
  dataDirectory: string,
): { pair: KeyPair; problem: string | null } {
  try {
    return { pair: readKeyPair(files), problem: null }
  } catch (error) {
    const pair = readSavedKeyPair(files, dataDirectory)
    if (pair === null) throw error

    return { pair, problem: (error as Error).message }
  }
}

/** Saves a working pair for `readKeyPairOrSaved`, unless it's saved already. Calls must not overlap. */
export async function saveKeyPair(files: KeyPairFiles, pair: KeyPair, dataDirectory: string): Promise<void> {
  const previous = readSavedKeyPair(files, dataDirectory)
  if (previous?.cert === pair.cert && previous.key === pair.key) return

  const saved: SavedKeyPair = { files, pair }
  await writeFileAtomic(localFilePath(dataDirectory, 'savedKeyPair'), `${JSON.stringify(saved)}\n`)
}

/** Returns null if no usable pair is saved for these paths. */
function readSavedKeyPair(files: KeyPairFiles, dataDirectory: string): KeyPair | null {
  try {
    const saved: SavedKeyPair = JSON.parse(readFileSync(localFilePath(dataDirectory, 'savedKeyPair'), 'utf8'))
    if (saved.files.cert !== files.cert || saved.files.key !== files.key) return null

    validateKeyPair(saved.pair, files)
    return saved.pair
  } catch {
    // The file is only a fallback, and a parser's error could quote the private key.
    return null
  }
}

function validateKeyPair({ cert, key }: KeyPair, files: KeyPairFiles): void {
  const certificate = withErrorContext(`${files.cert} has no PEM certificate`, () => new X509Certificate(cert))
  const privateKey = withErrorContext(`${files.key} has no unencrypted PEM private key`, () => createPrivateKey(key))
  if (!certificate.checkPrivateKey(privateKey)) throw new Error(`${files.key} is not the key of ${files.cert}`)

  const { createSecureContext } = process.getBuiltinModule('node:tls')
  withErrorContext(`${files.cert} and ${files.key} cannot be used for TLS`, () => createSecureContext({ cert, key }))
}

function withErrorContext<T>(context: string, action: () => T): T {
  try {
    return action()
  } catch (error) {
    throw new Error(`${context}: ${(error as Error).message}`)
  }
}
