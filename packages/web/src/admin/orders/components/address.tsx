import type { Buyer } from '@bazaar/contract'
import { formatAddressLines } from '../../ui/addresses.ts'

export function BuyerAddress({ buyer }: { buyer: Buyer }) {
  return (
    <address>
      {formatAddressLines(buyer).map((line, index) => (
        <div key={index}>
          <bdi>{line}</bdi>
        </div>
      ))}
    </address>
  )
}
