import { httpStatusByReason } from '@bazaar/contract'
import tap from 'tap'
import { setUpFrontend } from './fixtures/frontend.ts'
import {
  assertResponseMatchesSpec,
  listRoutes,
  openApiDocument,
  undocumentedRoutePattern,
} from './fixtures/openapi-validator.ts'

tap.test('the OpenAPI document lists exactly the public routes', async t => {
  const { app, get } = await setUpFrontend(t)
  t.same(Object.keys((await get('/openapi.json')).json().paths), Object.keys(openApiDocument.paths))
  const documentedRoutes = Object.entries(openApiDocument.paths).flatMap(([path, methods]) =>
    Object.keys(methods).map(method => `${method.toUpperCase()} ${path.replaceAll(/\{(\w+)\}/g, ':$1')}`),
  )
  const routes = listRoutes(app).filter(route => !undocumentedRoutePattern.test(route.replace(/^\w+ /, '')))
  t.same(routes.sort(), documentedRoutes.sort())
})

tap.test('every public error reason has an example', async t => {
  const reasons = Object.keys(httpStatusByReason).filter(reason => reason !== 'NOT_LEADER')
  t.same(Object.keys(openApiDocument.components.examples).sort(), reasons.sort())
  for (const [reason, { value }] of Object.entries(openApiDocument.components.examples)) {
    t.match(value, { error: { code: httpStatusByReason[reason as keyof typeof httpStatusByReason], reason } })
  }
})

tap.test('the validator detects a response that does not match the document', async t => {
  const product = { name: 'Tux', price: 25.99, quantity: 100 }

  const validateResponse = (body: object, statusCode = 200) => {
    const headers = { 'content-type': 'application/json', 'x-request-id': '1' }
    return () =>
      assertResponseMatchesSpec('GET', '/products/:name', { statusCode, headers, body: JSON.stringify(body) })
  }

  t.doesNotThrow(validateResponse({ data: product }))
  t.throws(validateResponse({ data: { ...product, quantity: '100' } }), /must be integer/)
  t.throws(validateResponse({ data: { ...product, colour: 'black' } }), /must NOT have additional properties/)
  t.throws(validateResponse({ data: { name: 'Tux' } }), /must have required property/)
  t.throws(validateResponse({ data: product }, 201), /no such answer/)
  t.throws(validateResponse({ error: { code: 404, reason: 'ORDER_NOT_FOUND', message: '' } }, 404), /no such reason/)
})
