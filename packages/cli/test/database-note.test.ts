import t from 'tap'
import { warnAboutUnencryptedDatabase } from '../src/startup/database-note.ts'

// An IP address resolves to itself, so nothing here uses the network.
t.test('up warns only about a public database whose URL says nothing about TLS', async t => {
  const takeCalls = t.capture(console, 'log')

  for (const [url, env, warningCount] of [
    ['postgres://shop:secret@1.2.3.4:5432/shop', {}, 1],
    ['postgres://shop@10.0.0.1,[2600::1]:5432/shop?connect_timeout=5', {}, 1],
    ['postgres://shop@1.2.3.4/shop?sslmode=verify-full', {}, 0],
    ['postgres://shop@1.2.3.4/shop', { PGSSLMODE: 'require' }, 0],
    ['postgres://shop@127.0.0.1,10.0.0.1/shop', {}, 0],
    ['postgres://shop@/shop?host=/run/postgresql', {}, 0],
    ['postgres://%2Frun%2Fpostgresql/shop', {}, 0],
    ['', {}, 0],
  ]) {
    await warnAboutUnencryptedDatabase(url, env)
    t.equal(takeCalls().length, warningCount, url)
  }
})
