import { isLocalMachineAddress } from '@bazaar/client'
import t from 'tap'

t.test('local addresses are recognized, but host names that only start like one are not', async t => {
  t.strictSame(['localhost', '127.0.0.1', '127.1.2.3', '[::1]', '::1'].filter(isLocalMachineAddress).length, 5)
  t.strictSame(['127.example.com', '192.0.2.1', '[2001:db8::1]', 'shop.test'].filter(isLocalMachineAddress), [])
})
