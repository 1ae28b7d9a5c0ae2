import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'

/** For tests that make certificates: why they are skipped, or false. */
export const opensslSkipReason = spawnSync('openssl', ['version']).status === 0 ? false : 'there is no openssl'

/** A certificate for `name` that vouches for itself, in `<name>.pem`, and its key in `<name>.key`. */
export function createSelfSignedCertificate(folder: string, name: string, days = 30): { cert: string; key: string } {
  const [cert, key] = [join(folder, `${name}.pem`), join(folder, `${name}.key`)]
  const kind = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', `/CN=${name}`]
  execFileSync('openssl', ['req', '-x509', ...kind, '-days', String(days), '-keyout', key, '-out', cert], {
    stdio: 'ignore',
  })

  return { cert, key }
}
