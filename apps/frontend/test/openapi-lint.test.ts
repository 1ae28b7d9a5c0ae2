import { createConfig, lintFromString } from '@redocly/openapi-core'
import tap from 'tap'
import manifest from '../../../package.json' with { type: 'json' }
import { setUpFrontend } from './fixtures/frontend.ts'

const config = await createConfig({
  extends: ['recommended'],
  rules: {
    'no-invalid-media-type-examples': 'error',
    'no-invalid-parameter-examples': 'error',
    'no-invalid-schema-examples': 'error',
  },
})

async function findErrors(document: object): Promise<string[]> {
  const problems = await lintFromString({ source: JSON.stringify(document), config })
  return problems
    .filter(({ severity }) => severity === 'error')
    .map(({ ruleId, location, message }) => `${ruleId} at ${location[0]?.pointer}: ${message}`)
}

tap.test("the OpenAPI document has the package's version", async t => {
  const { get } = await setUpFrontend(t)
  t.equal((await get('/openapi.json')).json().info.version, manifest.version)
})

tap.test('Redocly finds no error in the OpenAPI document or its examples', async t => {
  const { get } = await setUpFrontend(t)
  t.strictSame(await findErrors((await get('/openapi.json')).json()), [])
})

tap.test('the linter reports a missing summary and an example that contradicts its schema', async t => {
  const content = { 'application/json': { schema: { type: 'integer' }, example: 'many' } }
  const paths = { '/count': { get: { responses: { 200: { description: 'The count.', content } } } } }
  const errors = await findErrors({ openapi: '3.1.0', info: { title: 'Counter', version: '1' }, paths })

  t.match(errors.join('\n'), /^operation-summary /m)
  t.match(errors.join('\n'), /^no-invalid-media-type-examples /m)
})
