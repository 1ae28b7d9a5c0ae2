import './fixtures/browser-globals.ts'
import t from 'tap'
import { describeOrderStatus } from '../src/storefront/checkout/order-wording.ts'
import { storefrontInfo } from '../src/storefront/state/store-info.ts'

storefrontInfo.value = { currency: 'EUR' } as never

t.test("a buyer isn't told to wait for money that staff have paid them", async t => {
  const describe = (refunded: number, refundedOutside?: number) =>
    describeOrderStatus({ state: 'refunded', total: 29, refunded, refundedOutside } as never)[1]?.trim()

  t.match(describe(29), /^\D*29\.00 is on its way/)
  t.match(describe(29, 10), /^We paid \D*10\.00 back to you directly\. \D*19\.00 is on its way/)
  t.match(describe(29, 29), /^We paid \D*29\.00 back to you directly\.$/)
})
