import { t } from '../shared/i18n.ts'
import { QuantityStepper, type Slots } from '../shared/ui/components.tsx'
import { cart, getAvailableQuantity, updateCartQuantities } from './cart.ts'
import { formatStorePrice, getDisplayName, type StorefrontProduct } from './catalog.ts'

export const ProductImage = ({ src, title = '' }: { src: string | undefined; title?: string }) => (
  <div class="picture" aria-hidden="true">
    {src === undefined ? <span>{title}</span> : <img src={src} alt="" loading="lazy" />}
  </div>
)

type BoughtProps = Slots<'title' | 'sum' | 'children'> & { imageSrc: string | undefined }

export const LineItemRow = ({ imageSrc, title, sum, children }: BoughtProps) => (
  <li>
    <ProductImage src={imageSrc} />
    <span>
      <b>{title}</b>
      {children}
    </span>
    <span>{sum}</span>
  </li>
)

export const SummaryRow = ({
  label,
  amount,
  isTotal = false,
}: {
  label: string
  amount: number
  isTotal?: boolean
}) => (
  <p class={isTotal ? 'line large total' : 'line'}>
    <span>{label}</span>
    <span>{amount === 0 ? t('free') : formatStorePrice(amount)}</span>
  </p>
)

export function CartQuantityStepper({ product }: { product: StorefrontProduct }) {
  const { name, perCustomer = Infinity } = product
  const [units, max] = [cart.value.units[name] ?? 0, Math.min(getAvailableQuantity(product), perCustomer)]
  return (
    <QuantityStepper
      class="steps"
      productTitle={getDisplayName(product)}
      quantity={units}
      max={max}
      onChange={units => updateCartQuantities({ [name]: units })}
    />
  )
}
