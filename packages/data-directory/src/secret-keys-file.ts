import { readJsonFile, writeFileAtomic } from './files.ts'
import { localFilePath } from './local-files.ts'

/** This server's copies of the keys that encrypt the shop's secrets. */
export interface SecretKeysFile {
  /** The id of the key with which this server encrypts, or null if it has yet to make one. */
  currentKeyId: string | null
  /** By id. `key` is in base64. `ownerTokenHash` tells which owner's token the key's record is wrapped with. */
  keys: Record<string, { key: string; ownerTokenHash: string }>
}

function secretKeysFilePath(dataDirectory: string): string {
  return localFilePath(dataDirectory, 'secretKeys')
}

export function readSecretKeys(dataDirectory: string): Promise<SecretKeysFile> {
  return readJsonFile<SecretKeysFile>(secretKeysFilePath(dataDirectory), { currentKeyId: null, keys: {} })
}

export function writeSecretKeys(dataDirectory: string, file: SecretKeysFile): Promise<void> {
  return writeFileAtomic(secretKeysFilePath(dataDirectory), `${JSON.stringify(file)}\n`)
}
