import { isDeepStrictEqual } from 'node:util'
import { buildTopology, defaultClusterSettings } from '@bazaar/cluster'
import { catalogSettings, frontendSettings, type Setting } from '@bazaar/contract'
import t from 'tap'
import { readCatalogConfig } from '../../apps/catalog/src/config.ts'
import { readFrontendConfig } from '../../apps/frontend/src/config.ts'

/** Each setting is tried with those of these inputs that it accepts, and with the choices in its hint. */
const sampleInputs = [
  '7',
  '500',
  'off',
  '90s',
  '10.0.0.0/8',
  'https://a.example',
  'https://a.example,https://b.example',
]

const services = [
  { processName: 'catalog-1', settings: catalogSettings, readConfig: readCatalogConfig },
  { processName: 'frontend-1', settings: frontendSettings, readConfig: readFrontendConfig },
]

for (const { processName, settings, readConfig } of services) {
  for (const [name, setting] of Object.entries<Setting<unknown>>(settings)) {
    t.test(`${name} arrives at ${processName}, on a single server and on a cluster node`, async t => {
      const values = getSampleValues(setting)
      t.not(values.length, 0, 'sampleInputs has a valid input other than the default')

      for (const value of [setting.defaultValue, ...values]) {
        for (const nodeNumber of [undefined, 1]) {
          const specs = buildTopology({ ...defaultClusterSettings, [name]: value }, '/data', nodeNumber)
          const config: Record<string, unknown> = readConfig(specs.find(spec => spec.name === processName)?.env ?? {})
          t.strictSame(config[name], value)
        }
      }
    })
  }
}

t.test('the catalog reads the variables that older supervisors and units set', async t => {
  const read = (variables: Record<string, string>) => {
    const config = readCatalogConfig({ BAZAAR_NAME: 'catalog-1', BAZAAR_DATA: '/data', ...variables })
    return [config.stock, config.restock, config.productsFile]
  }

  t.strictSame(read({}), [100, null, undefined])
  t.strictSame(read({ BAZAAR_STOCK: '0', BAZAAR_RESTOCK_MS: '0' }), [0, 0, undefined])
  t.strictSame(read({ BAZAAR_STOCK: '7', BAZAAR_RESTOCK_MS: '50', BAZAAR_PRODUCTS: '/list' }), [7, 50, '/list'])
  t.throws(() => read({ BAZAAR_RESTOCK_MS: '5s' }), {
    name: 'ConfigError',
    message: 'BAZAAR_RESTOCK_MS must be an integer 0..86400000, got "5s"',
  })
})

function getSampleValues({ hint, defaultValue, parse }: Setting<unknown>): unknown[] {
  const values = [...sampleInputs, ...hint.split('|')].flatMap(input => {
    try {
      return [parse(input)]
    } catch {
      return []
    }
  })

  return values.filter(value => !isDeepStrictEqual(value, defaultValue))
}
