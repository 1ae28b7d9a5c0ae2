import t from 'tap'
import { applyDataChange } from '../../src/domain/commands/order-data.ts'

t.test('a data key named __proto__ is set and removed like any other', async t => {
  const data = applyDataChange({ size: 'M' }, JSON.parse('{"__proto__":"yes"}'))

  t.equal(JSON.stringify(data), '{"size":"M","__proto__":"yes"}')
  t.equal(JSON.stringify(applyDataChange(data, JSON.parse('{"__proto__":null}'))), '{"size":"M"}')
})
