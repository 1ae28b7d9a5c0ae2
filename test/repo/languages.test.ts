import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { chooseLanguage, languageCodes } from '@bazaar/contract'
import t from 'tap'
import { wordings } from '../../apps/frontend/src/store/email/templates/languages/index.ts'

t.test('the pages and the emails come in the same languages', async t => {
  const pageLanguages = readdirSync(join(import.meta.dirname, '../../packages/web/src/languages'))

  t.strictSame(pageLanguages.toSorted(), languageCodes.toSorted())
  t.strictSame(Object.keys(wordings).toSorted(), languageCodes.toSorted())
})

t.test("a buyer's language is the first that they ask for, or else English", async t => {
  const requests = ['de', ' DE-at, en', 'fr-CA, de', 'es-419', 'it, de', 'den', 'constructor', '', null]
  t.strictSame(requests.map(chooseLanguage), ['de', 'de', 'fr', 'es', 'en', 'en', 'en', 'en', 'en'])
})
