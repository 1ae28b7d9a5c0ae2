import { X509Certificate } from 'node:crypto'
import { unwatchFile, watchFile } from 'node:fs'
import type { Server } from 'node:https'
import { type KeyPairFiles, readKeyPair } from '@bazaar/contract'
import type { Service } from '@bazaar/service'

/** How often the TLS certificate files are polled, in ms. Watching them would miss a change to the target of a symlink. */
const lookMs = 1000

export interface Certificate {
  /** The certificate that new connections get. */
  served: X509Certificate
  /** Why the certificate and key files on disk cannot be used; null if they are fine. */
  trouble: string | null
}

/** Gives new connections the newest certificate. While certificate and key do not fit together, the server keeps the old ones. */
export function followKeyPair(app: Service, files: KeyPairFiles): Certificate {
  const serve = (): X509Certificate => {
    const pair = readKeyPair(files)
    ;(app.server as Server).setSecureContext(pair)
    return new X509Certificate(pair.cert)
  }

  const certificate: Certificate = { served: serve(), trouble: null }

  const renew = () => {
    try {
      certificate.served = serve()
      certificate.trouble = null
    } catch (error) {
      certificate.trouble = `${(error as Error).message}, so the front-end cannot start again`
    }

    const { subject, subjectAltName = subject, validTo } = certificate.served
    const state = certificate.trouble === null ? 'now serves the' : `${certificate.trouble}; it still serves the old`
    app.log.warn(`${state} certificate for ${subjectAltName}, which ends ${validTo}`)
  }

  for (const path of [files.cert, files.key]) {
    watchFile(path, { interval: lookMs, persistent: false }, renew)
    app.addHook('onClose', async () => unwatchFile(path, renew))
  }

  return certificate
}
