import { X509Certificate } from 'node:crypto'
import { unwatchFile, watchFile } from 'node:fs'
import type { Server } from 'node:https'
import { type KeyPairFiles, readKeyPair } from '@bazaar/data-directory'
import type { Service } from '@bazaar/service'

/** How often to poll the certificate files. Watching them would miss a change to the target of a symlink. */
const pollIntervalMs = 1000

export interface CertificateState {
  /** The certificate that new connections get. */
  current: X509Certificate
  /** Why the certificate and key on disk can't be used, or null if they're fine. */
  reloadError: string | null
}

/** Serves the newest certificate to new connections. While the certificate and key don't match, the old pair stays. */
export function watchCertificate(app: Service, files: KeyPairFiles): CertificateState {
  const server = app.server as Server
  const loadCertificate = (): X509Certificate => {
    const pair = readKeyPair(files)
    server.setSecureContext(pair)
    return new X509Certificate(pair.cert)
  }

  const certificate: CertificateState = { current: loadCertificate(), reloadError: null }

  const reload = () => {
    try {
      certificate.current = loadCertificate()
      certificate.reloadError = null
    } catch (error) {
      certificate.reloadError = `${(error as Error).message}, so the frontend won't be able to restart`
    }

    const { subject, subjectAltName = subject, validTo } = certificate.current
    const prefix =
      certificate.reloadError === null ? 'now serves the' : `${certificate.reloadError}; it still serves the old`
    app.log.warn(`${prefix} certificate for ${subjectAltName}, which expires ${validTo}`)
  }

  for (const path of [files.cert, files.key]) {
    watchFile(path, { interval: pollIntervalMs, persistent: false }, reload)
    app.addHook('onClose', async () => unwatchFile(path, reload))
  }

  return certificate
}
