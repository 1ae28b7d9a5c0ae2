import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'

/** The paths of a server's certificate chain and of its private key, both in PEM format. */
export interface KeyPairFiles {
  cert: string
  key: string
}

/** Reads both files for a TLS server. Throws an error that says which file is unusable and why. */
export function readKeyPair(files: KeyPairFiles): { cert: Buffer; key: Buffer } {
  const cert = readFileSync(files.cert)
  const key = readFileSync(files.key)

  const certificate = withErrorContext(`${files.cert} has no PEM certificate`, () => new X509Certificate(cert))
  const privateKey = withErrorContext(`${files.key} has no unencrypted PEM private key`, () => createPrivateKey(key))
  if (!certificate.checkPrivateKey(privateKey)) throw new Error(`${files.key} is not the key of ${files.cert}`)

  const { createSecureContext } = process.getBuiltinModule('node:tls')
  withErrorContext(`${files.cert} and ${files.key} cannot be used for TLS`, () => createSecureContext({ cert, key }))
  return { cert, key }
}

function withErrorContext<T>(context: string, action: () => T): T {
  try {
    return action()
  } catch (error) {
    throw new Error(`${context}: ${(error as Error).message}`)
  }
}
