import t from 'tap'
import { readOrderConfig } from '../src/config.ts'

t.test('a name that does not belong to a replica is rejected', async t => {
  const environment = (BAZAAR_NAME: string) => ({ BAZAAR_NAME, BAZAAR_DATA: '/data', BAZAAR_REPLICAS: '5' })
  t.match(readOrderConfig(environment('order-5')), { name: 'order-5', id: 5, replicaCount: 5, supervised: false })
  for (const name of ['order-6', 'order-15', 'catalog-1']) {
    const message = `BAZAAR_NAME must be order-1..order-5, got "${name}"`
    t.throws(() => readOrderConfig(environment(name)), { name: 'ConfigError', message })
  }
})
