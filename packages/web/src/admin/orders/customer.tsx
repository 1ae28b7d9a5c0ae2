import type { OrderDetails } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { apiGet, catchApiError, requestConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { getCountryName } from '../settings/shipping/countries.ts'
import { isPaidThroughStripe } from './order-helpers.ts'

/** What Stripe knows about a customer of the online store. `address` is null for a pickup order. */
export interface Customer {
  name: string
  email: string
  phone?: string
  address: Partial<Record<'line1' | 'line2' | 'postal_code' | 'city' | 'state' | 'country', string | null>> | null
}

/** How many customers are fetched between renders. Re-rendering every packing slip per customer would be slow. */
const batchSize = 20

/**
 * Fetches the customers of these orders from Stripe, because the shop itself stores no addresses.
 * `missingCount` is the number of customers that haven't been fetched yet or couldn't be fetched.
 */
export function useCustomers(orders: readonly OrderDetails[]) {
  const [customers, setCustomers] = useState<ReadonlyMap<number, Customer>>(new Map())
  const [isLoading, setLoading] = useState(true)
  const orderNumbers = orders.filter(isPaidThroughStripe).map(({ number }) => number)
  const missingNumbers = orderNumbers.filter(number => !customers.has(number))

  useEffect(() => {
    let isCurrent = true
    setLoading(missingNumbers.length > 0)

    const loadMissing = async () => {
      for (let offset = 0; offset < missingNumbers.length && isCurrent; offset += batchSize) {
        const batch = await fetchCustomers(missingNumbers.slice(offset, offset + batchSize))
        if (isCurrent) setCustomers(previous => new Map([...previous, ...batch]))
      }

      if (isCurrent) setLoading(false)
    }

    void loadMissing()
    return () => {
      isCurrent = false
    }
  }, [orderNumbers.join(' ')])

  return { customers, missingCount: missingNumbers.length, isLoading }
}

/** Fetches customers by order number, and skips those that fail to load. */
async function fetchCustomers(orderNumbers: readonly number[]): Promise<Map<number, Customer>> {
  const customers = new Map<number, Customer>()
  await requestConcurrently(orderNumbers, number =>
    catchApiError(async () => {
      const { data } = await apiGet<{ data: Customer }>(`/orders/${number}/address`)
      customers.set(number, data)
    }),
  )

  return customers
}

/** The countries whose addresses put the city before the postal code. */
const cityFirstCountries = ['AU', 'CA', 'GB', 'IE', 'IN', 'NZ', 'SG', 'US']

export function ShippingAddress({ customer }: { customer: Customer | undefined }) {
  if (customer === undefined) return null

  const { name, address } = customer
  const { line1, line2, postal_code: postalCode, city, state, country } = address ?? {}
  const locality = cityFirstCountries.includes(country ?? '') ? [city, state, postalCode] : [postalCode, city, state]
  const lines = [line1, line2, locality.filter(Boolean).join(' '), country && getCountryName(country)]

  return (
    <address>
      <b>{name}</b>
      {address === null && <span>{t('picks it up')}</span>}
      {lines.filter(Boolean).map(line => (
        <span key={line}>{line}</span>
      ))}
    </address>
  )
}
