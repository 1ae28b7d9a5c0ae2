import { t } from '../shared/i18n.ts'
import type { StorefrontProduct } from '../shared/store-types.ts'
import { QuantityStepper, type Slots } from '../shared/ui/components.tsx'
import { formatStorePrice, getDisplayName } from './catalog.ts'
import { cart, getAvailableQuantity, getQuantityLimit, updateCartQuantities } from './checkout/cart.ts'

export const ProductImage = ({ src, title = '' }: { src: string | undefined; title?: string }) => (
  <div class="picture" aria-hidden="true">
    {src === undefined ? <span>{title}</span> : <img src={src} alt="" loading="lazy" />}
  </div>
)

type LineItemRowProps = Slots<'title' | 'amount' | 'children'> & { imageSrc: string | undefined }

export const LineItemRow = ({ imageSrc, title, amount, children }: LineItemRowProps) => (
  <li>
    <ProductImage src={imageSrc} />
    <span>
      <b>{title}</b>
      {children}
    </span>
    <span>{amount}</span>
  </li>
)

type SummaryRowProps = { label: string; amount: number; isTotal?: boolean }

export const SummaryRow = ({ label, amount, isTotal = false }: SummaryRowProps) => (
  <p class={isTotal ? 'line large total' : 'line'}>
    <span>{label}</span>
    <span>{amount === 0 ? t('free') : formatStorePrice(amount)}</span>
  </p>
)

export function CartQuantityStepper({ product }: { product: StorefrontProduct }) {
  const { name } = product
  const quantity = cart.value.units[name] ?? 0
  const max = Math.min(getAvailableQuantity(product), getQuantityLimit(product))

  return (
    <QuantityStepper
      class="steps"
      productTitle={getDisplayName(product)}
      quantity={quantity}
      max={max}
      onChange={quantity => updateCartQuantities({ [name]: quantity })}
    />
  )
}
