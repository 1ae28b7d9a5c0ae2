import type { ComponentChildren, ComponentProps } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { formatInteger } from '../format.ts'
import { t } from '../i18n.ts'
import { limitLength } from './length-limit.ts'

type ButtonProps = ComponentProps<'button'> & { label?: string | number }

/** Unlike a native button, this one submits its form only if its `type` is `submit`. */
export const PlainButton = ({ label, children, ...props }: ButtonProps) => (
  <button type="button" {...props}>
    {label ?? children}
  </button>
)

export type InputProps = ComponentProps<'input'> & { onValueChange?: (text: string) => void }

export const Input = ({ onValueChange, ...inputProps }: InputProps) => (
  <input
    autocomplete="off"
    onInput={event => onValueChange?.(event.currentTarget.value)}
    {...inputProps}
    {...(typeof inputProps.maxLength === 'number' && limitLength(inputProps.maxLength))}
  />
)

/** Optional props that each take any renderable content. */
export type Slots<Name extends string> = Partial<Record<Name, ComponentChildren>>

/** How many rows a list shows at first, and how many more each click on "Show more" adds. */
const pageSize = 100

/** Returns the first rows of a long list and a "Show more" button. The list collapses again when `search` changes. */
export function useShowMore<Row>(
  rows: readonly Row[],
  search = '',
): [visibleRows: readonly Row[], showMoreButton: ComponentChildren] {
  const [limit, setLimit] = useState(pageSize)
  useEffect(() => setLimit(pageSize), [search])

  const label = t('Show {more} more of {all}', { more: pageSize, all: formatInteger(rows.length) })
  const showMoreButton = rows.length > limit && (
    <PlainButton class="button" onClick={() => setLimit(limit + pageSize)} label={label} />
  )
  return [rows.slice(0, limit), showMoreButton]
}

type QuantityStepperProps = {
  class: string
  productTitle: string
  quantity: number
  max?: number
  onChange: (quantity: number) => void
}

export const QuantityStepper = ({
  class: className,
  productTitle,
  quantity,
  max = Infinity,
  onChange,
}: QuantityStepperProps) => (
  <span class={className}>
    <PlainButton
      aria-label={t('Decrease quantity of {product}', { product: productTitle })}
      onClick={() => onChange(quantity - 1)}
      label="−"
    />
    <b>{formatInteger(quantity)}</b>
    <PlainButton
      aria-label={t('Increase quantity of {product}', { product: productTitle })}
      disabled={quantity >= max}
      onClick={() => onChange(quantity + 1)}
      label="+"
    />
  </span>
)
