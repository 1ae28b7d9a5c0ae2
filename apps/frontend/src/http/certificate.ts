import { X509Certificate } from 'node:crypto'
import { unwatchFile, watchFile } from 'node:fs'
import type { Server } from 'node:https'
import { type KeyPairFiles, readKeyPair } from '@bazaar/data-directory'
import type { Service } from '@bazaar/service'

/** How often the TLS certificate files are polled, in ms. Watching them would miss a change to the target of a symlink. */
const lookMs = 1000

export interface CertificateState {
  /** The certificate that new connections get. */
  current: X509Certificate
  /** Why the certificate and key files on disk cannot be used; null if they are fine. */
  reloadError: string | null
}

/** Gives new connections the newest certificate. While certificate and key do not fit together, the server keeps the old ones. */
export function watchCertificate(app: Service, files: KeyPairFiles): CertificateState {
  const serve = (): X509Certificate => {
    const pair = readKeyPair(files)
    ;(app.server as Server).setSecureContext(pair)
    return new X509Certificate(pair.cert)
  }

  const certificate: CertificateState = { current: serve(), reloadError: null }

  const renew = () => {
    try {
      certificate.current = serve()
      certificate.reloadError = null
    } catch (error) {
      certificate.reloadError = `${(error as Error).message}, so the front-end cannot start again`
    }

    const { subject, subjectAltName = subject, validTo } = certificate.current
    const state =
      certificate.reloadError === null ? 'now serves the' : `${certificate.reloadError}; it still serves the old`
    app.log.warn(`${state} certificate for ${subjectAltName}, which ends ${validTo}`)
  }

  for (const path of [files.cert, files.key]) {
    watchFile(path, { interval: lookMs, persistent: false }, renew)
    app.addHook('onClose', async () => unwatchFile(path, renew))
  }

  return certificate
}
