import t from 'tap'
import {
  formatCatalogListQuery,
  formatQuery,
  parseCatalogListQuery,
  RecordUpdatesQuery,
  ReplicaLogQuery,
  ReplicaStatusQuery,
} from '../src/log/service-queries.ts'

t.test("a product list's options travel under the names that older releases know", async t => {
  const options = { index: 7, after: 'A&B =ü', limit: 2, forStaff: true, offSale: true }
  const query = '?index=7&after=A%26B+%3D%C3%BC&limit=2&inside=true&offSale=true'

  t.equal(formatCatalogListQuery(options), query)
  t.strictSame(parseCatalogListQuery(Object.fromEntries(new URLSearchParams(query))), options)
  t.equal(formatCatalogListQuery({ index: 0, forStaff: false, offSale: false }), '?index=0')
})

t.test('a flag has no value, and an undefined parameter is left out', async t => {
  t.equal(formatQuery(ReplicaLogQuery, { after: '3', whileLeader: '' }), '?after=3&whileLeader')
  t.equal(formatQuery(RecordUpdatesQuery, { after: '3', mode: undefined }), '?after=3')
  t.equal(formatQuery(ReplicaStatusQuery, { confirm: undefined }), '')
})
