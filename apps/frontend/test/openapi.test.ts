import { readFileSync } from 'node:fs'
import { httpStatusByReason } from '@bazaar/contract'
import tap from 'tap'
import { apiRoutes } from '../scripts/openapi-document.ts'
import { renderRouteReference, routeReferenceUrl } from '../scripts/route-reference.ts'
import { assertResponseMatchesSpec, openApiDocument } from './fixtures/openapi-validator.ts'

const operations = new Map(
  Object.entries(openApiDocument.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => [
      `${method.toUpperCase()} ${path.replaceAll(/\{(\w+)\}/g, ':$1')}`,
      operation,
    ]),
  ),
)

/** Lists every object in the document with its path, apart from those in examples. */
function listNodes(node = openApiDocument, path = '') {
  if (typeof node !== 'object' || node === null || /\/examples?$/.test(path)) return []
  return [{ path, node }, ...Object.entries(node).flatMap(([key, child]) => listNodes(child, `${path}/${key}`))]
}

const findPaths = isWanted =>
  listNodes()
    .filter(({ node, path }) => isWanted(node, path))
    .map(({ path }) => path)

tap.test('every route is an operation, unless it is marked as a page or as internal', async t => {
  t.strictSame([...operations.keys()].sort(), apiRoutes.toSorted())
  t.strictSame(
    apiRoutes.filter(route => !['operationId', 'summary', 'tags'].every(key => operations.get(route)[key])),
    [],
    "if not, add an operationId, a summary, and tags to the route's schema",
  )
})

tap.test('the route reference is up to date', async t => {
  t.equal(readFileSync(routeReferenceUrl, 'utf8'), renderRouteReference(), 'if not, run npm run update-routes')

  const tables = renderRouteReference().match(/^\|.*(\n\|.*)+/gm)
  t.equal(new Set(tables).size, tables.length, 'no table is repeated')
})

tap.test('every member and parameter has a description', async t => {
  t.strictSame(
    findPaths((node, path) => /\/(properties|parameters)\/[^/]+$/.test(path) && !node.description),
    [],
    'if not, wrap its schema in member() or optional()',
  )
})

tap.test('the tags group the operations as the client guide groups the methods', async t => {
  const guide = readFileSync(new URL('client.md', routeReferenceUrl), 'utf8')
  const rows = guide.split('\n## Methods\n')[1].match(/^\| .*`\w+\(.*$/gm)
  const areas = openApiDocument.tags.map(({ name }) => name).filter(name => !['webhooks', 'stocks'].includes(name))
  t.equal(areas.length, rows.length)

  const listed = operations
    .values()
    .map(operation => ({ ...operation, row: rows.findIndex(row => row.includes(`\`${operation.operationId}(`)) }))
    .filter(({ row }) => row !== -1)
    .toArray()
  t.ok(listed.length > operations.size / 2, 'most methods have the name of their operation')
  t.strictSame(
    listed.map(({ operationId, tags }) => `${operationId}: ${tags}`),
    listed.map(({ operationId, row }) => `${operationId}: ${areas[row]}`),
    "if not, change the route's tag, or the method's row in docs/developers/client.md",
  )
  t.strictSame(new Set(operations.values().flatMap(({ tags }) => tags)), new Set([...areas, 'stocks']))
})

tap.test("every response's example matches its schema, and has no undocumented member", async t => {
  const mismatches: string[] = []
  for (const [route, { responses }] of operations) {
    const [method, path] = route.split(' ')
    for (const { value } of Object.values(responses[200].content['application/json']?.examples ?? {})) {
      const response = { statusCode: 200, headers: { 'content-type': 'application/json' }, body: JSON.stringify(value) }
      try {
        assertResponseMatchesSpec(method, path, response)
      } catch (error) {
        mismatches.push(error.message)
      }
    }
  }
  t.strictSame(mismatches, [], "if not, add examples to the response's members, or a responseExample to the route")
})

tap.test('every body that is not a file has `examples`, which the viewer needs', async t => {
  const isText = path => /\/content\/(application\/json|text\/[^/]+)$/.test(path)
  t.strictSame(
    findPaths(
      (node, path) => isText(path) && !Object.values(node.examples ?? {}).some(({ value, $ref }) => value ?? $ref),
    ),
    [],
  )
})

tap.test('patterns use no syntax that only JavaScript knows', async t => {
  t.strictSame(
    findPaths(node => /\\[pPu]|\(\?[<=!]|\[\^\]/.test(node.pattern ?? '')),
    [],
  )

  const namePattern = new RegExp(openApiDocument.components.schemas.Product.properties.name.pattern)
  t.strictSame(
    ['Käse 🧀', 'a\nb', 'a\u0085b'].map(name => namePattern.test(name)),
    [true, false, false],
  )
})

tap.test('an operation says whether it needs, accepts, or ignores a token', async t => {
  t.strictSame(operations.get('GET /orders').security, [{ token: [] }])
  t.strictSame(operations.get('POST /orders').security, [{}, { token: [] }])
  t.strictSame(operations.get('GET /products/:name').security, [{}, { token: [] }])
  t.strictSame(operations.get('GET /health').security, [])
})

tap.test("the operation that reads an order's buyer lists its own errors and the common ones", async t => {
  const { 200: _, ...errors } = operations.get('GET /orders/:number/address').responses
  const reasonsByStatus = Object.entries(errors).map(([status, { content }]) => [
    status,
    Object.keys(content['application/json'].examples).sort(),
  ])

  t.strictSame(Object.fromEntries(reasonsByStatus), {
    400: ['INVALID'],
    401: ['UNAUTHORIZED'],
    403: ['FORBIDDEN'],
    404: ['ORDER_NOT_FOUND'],
    421: ['WRONG_HOST'],
    429: ['TOO_MANY_REQUESTS'],
    431: ['HEADERS_TOO_LARGE'],
    500: ['INTERNAL'],
    503: ['NO_QUORUM', 'OVERLOADED', 'PAYMENT_DOWN'],
  })
})

tap.test('every public error reason has an example', async t => {
  const reasons = Object.keys(httpStatusByReason).filter(reason => reason !== 'NOT_LEADER')
  t.strictSame(Object.keys(openApiDocument.components.examples).sort(), reasons.sort())
  for (const [reason, { value }] of Object.entries(openApiDocument.components.examples)) {
    t.hasStrict(value, { error: { code: httpStatusByReason[reason as keyof typeof httpStatusByReason], reason } })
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
