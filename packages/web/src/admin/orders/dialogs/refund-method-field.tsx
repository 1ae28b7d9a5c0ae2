import type { OrderDetails, RefundMethod } from '@bazaar/contract'
import { t } from '../../../shared/i18n.ts'
import { Field } from '../../ui/fields.tsx'
import { isPaidThroughStripe } from '../model/order-helpers.ts'
import { getDefaultRefundMethod } from '../model/refund-plan.ts'

const methodLabels: Record<RefundMethod, string> = {
  cash: t('Cash'),
  card: t('Card terminal'),
  other: t('Bank transfer or other'),
}

interface RefundMethodFieldProps {
  /** Without an order, the original payment method isn't offered. */
  order?: OrderDetails
  method: RefundMethod | undefined
  onChange: (method: RefundMethod | undefined) => void
}

/** Asks how the customer gets their money. An undefined `method` means the original payment method. */
export function RefundMethodField({ order, method, onChange }: RefundMethodFieldProps) {
  return (
    <Field label={t('Pay back with')}>
      <select
        value={method ?? ''}
        onChange={event => onChange((event.currentTarget.value || undefined) as RefundMethod | undefined)}
      >
        {order !== undefined && getDefaultRefundMethod(order) === undefined && (
          <option value="">{isPaidThroughStripe(order) ? 'Stripe' : t('Original payment method')}</option>
        )}
        {Object.entries(methodLabels).map(([value, label]) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
    </Field>
  )
}
