import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'

/** The paths of a server's certificate chain and of its private key, both in PEM format. */
export interface KeyPairFiles {
  cert: string
  key: string
}

/** Reads both files for a TLS server. Throws an Error that says which file cannot be used, and why. */
export function readKeyPair(files: KeyPairFiles): { cert: Buffer; key: Buffer } {
  const cert = readFileSync(files.cert)
  const key = readFileSync(files.key)
  const certificate = parse(`${files.cert} has no certificate in PEM`, () => new X509Certificate(cert))
  const privateKey = parse(`${files.key} has no private key in PEM without a passphrase`, () => createPrivateKey(key))
  if (!certificate.checkPrivateKey(privateKey)) throw new Error(`${files.key} is not the key of ${files.cert}`)

  const { createSecureContext } = process.getBuiltinModule('node:tls')
  parse(`${files.cert} and ${files.key} cannot be used for TLS`, () => createSecureContext({ cert, key }))
  return { cert, key }
}

function parse<T>(otherwise: string, read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw new Error(`${otherwise}: ${(error as Error).message}`)
  }
}
