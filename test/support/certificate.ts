import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'

/** The `skip` option of tests that create certificates. */
export const opensslSkipReason = spawnSync('openssl', ['version']).status === 0 ? false : 'openssl is not installed'

/** Writes a self-signed certificate for `name` to `<name>.pem` and its key to `<name>.key`, and returns both paths. */
export function createSelfSignedCertificate(directory: string, name: string, days = 30): { cert: string; key: string } {
  const cert = join(directory, `${name}.pem`)
  const key = join(directory, `${name}.key`)

  const keyArgs = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', key]
  const certArgs = ['-subj', `/CN=${name}`, '-days', String(days), '-out', cert]
  execFileSync('openssl', ['req', '-x509', ...keyArgs, ...certArgs], { stdio: 'ignore' })

  return { cert, key }
}
