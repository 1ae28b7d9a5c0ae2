import t from 'tap'
import { describeDatabaseError } from '../../src/postgres-log/database/errors.ts'

t.test('/ready names the cause of a failed connection, but no host', async t => {
  const causes = {
    SELF_SIGNED_CERT_IN_CHAIN: "the database's certificate isn't trusted",
    UNABLE_TO_VERIFY_LEAF_SIGNATURE: "the database's certificate isn't trusted",
    UNABLE_TO_GET_ISSUER_CERT_LOCALLY: "the database's certificate isn't trusted",
    INVALID_PURPOSE: "the database's certificate isn't trusted",
    'ERR_SSL_SSL/TLS_ALERT_CERTIFICATE_EXPIRED': "the database rejected the shop's certificate",
    CERT_HAS_EXPIRED: "the database's certificate has expired, or isn't valid yet",
    ERR_TLS_CERT_ALTNAME_INVALID: "the database's certificate is for another host name",
    53300: 'the database has no free connections',
    STANDBY: 'the database is a read-only standby',
    ECONNREFUSED: 'the database is unreachable or not responding',
  }

  for (const [code, cause] of Object.entries(causes)) {
    const description = describeDatabaseError(Object.assign(new Error('db.example: failed'), { code }))
    t.equal(description.split(':')[0], cause)
    t.notMatch(description, 'db.example')
  }
})
