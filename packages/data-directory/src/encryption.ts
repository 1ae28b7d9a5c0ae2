import { createCipheriv, createDecipheriv, randomBytes, scrypt } from 'node:crypto'

const algorithm = 'aes-256-gcm'
const keyBytes = 32
const nonceBytes = 12
const tagBytes = 16
const saltBytes = 16

/** A shorter owner's token could be guessed from a backup, so backups leave out whatever it protects. */
export const minBackupTokenLength = 24

export function generateEncryptionKey(): Buffer {
  return randomBytes(keyBytes)
}

/** Returns nonce, ciphertext and tag. Decrypting needs the same `context`, so that ciphertexts can't be swapped. */
export function encrypt(key: Buffer, plaintext: Buffer, context: string): Buffer {
  const nonce = randomBytes(nonceBytes)
  const cipher = createCipheriv(algorithm, key, nonce).setAAD(Buffer.from(context))
  return Buffer.concat([nonce, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()])
}

/** Returns null if the key or context is wrong, or the data is damaged. */
export function decrypt(key: Buffer, encrypted: Buffer, context: string): Buffer | null {
  try {
    const decipher = createDecipheriv(algorithm, key, encrypted.subarray(0, nonceBytes), { authTagLength: tagBytes })
    decipher.setAAD(Buffer.from(context)).setAuthTag(encrypted.subarray(-tagBytes))
    return Buffer.concat([decipher.update(encrypted.subarray(nonceBytes, -tagBytes)), decipher.final()])
  } catch {
    return null
  }
}

/** Like `encrypt`, with a key that scrypt derives from the owner's token. */
export async function encryptWithToken(token: string, plaintext: Buffer, context: string): Promise<Buffer> {
  const salt = randomBytes(saltBytes)
  return Buffer.concat([salt, encrypt(await deriveKey(token, salt), plaintext, context)])
}

export async function decryptWithToken(token: string, encrypted: Buffer, context: string): Promise<Buffer | null> {
  const key = await deriveKey(token, encrypted.subarray(0, saltBytes))
  return decrypt(key, encrypted.subarray(saltBytes), context)
}

function deriveKey(token: string, salt: Buffer): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    scrypt(token, salt, keyBytes, (error, key) => (error ? reject(error) : resolve(key)))
  })
}
