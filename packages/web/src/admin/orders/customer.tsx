import type { OrderDetails } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { apiGet, catchApiError, forEachConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { Banner } from '../../shared/ui/components.tsx'
import { formatCurrency, formatLongDate, toShopDate } from '../format.ts'
import { formatCountries } from '../settings/online-store/countries.ts'
import { isOnlineStoreOrder } from './order-helpers.ts'

/** What Stripe knows about a customer of the online store. `address` is null if the customer picks up the goods. */
interface Customer {
  name: string
  email: string
  phone?: string
  address: Partial<Record<'line1' | 'line2' | 'postal_code' | 'city' | 'state' | 'country', string | null>> | null
}

/** How many customers are fetched between two renders. Re-rendering all packing sheets for each customer would be slow. */
const drawnTogether = 20

/**
 * Fetches the customers of these orders from Stripe, because the shop itself stores no addresses.
 * The result's `missing` is the number of customers that are not fetched yet, or could not be fetched.
 */
export function useCustomers(orders: readonly OrderDetails[]) {
  const [customers, setCustomers] = useState<ReadonlyMap<number, Customer>>(new Map())
  const [isLoading, setReading] = useState(true)
  const numbers = orders.filter(isOnlineStoreOrder).map(({ number }) => number)
  const unread = numbers.filter(number => !customers.has(number))
  useEffect(() => {
    let isOpen = true
    setReading(unread.length > 0)

    const read = async () => {
      for (let at = 0; at < unread.length && isOpen; at += drawnTogether) {
        const found = new Map<number, Customer>()
        const readOne = async (number: number) =>
          found.set(number, (await apiGet<{ data: Customer }>(`/orders/${number}/address`)).data)
        await forEachConcurrently(unread.slice(at, at + drawnTogether), number => catchApiError(() => readOne(number)))
        if (isOpen) setCustomers(known => new Map([...known, ...found]))
      }

      if (isOpen) setReading(false)
    }

    void read()
    return () => {
      isOpen = false
    }
  }, [numbers.join(' ')])

  return { customers, missingCount: unread.length, isLoading }
}

/** Countries whose addresses have the town before the postal code */
const townFirst = ['AU', 'CA', 'GB', 'IE', 'IN', 'NZ', 'SG', 'US']

export function ShippingAddress({ customer }: { customer: Customer | undefined }) {
  if (customer === undefined) return null

  const { name, address } = customer
  const { line1, line2, postal_code: code, city, state, country } = address ?? {}
  const town = townFirst.includes(country ?? '') ? [city, state, code] : [code, city, state]
  const lines = [line1, line2, town.filter(Boolean).join(' '), country && formatCountries([country])]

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

/** Shows an order's customer and any alerts for the staff, such as the customer's request to cancel the purchase. */
export function CustomerDetails({ order }: { order: OrderDetails }) {
  const { customers, missingCount } = useCustomers([order])
  const customer = customers.get(order.number)
  const { withdrawn, dispute, took, mail = 'sent' } = order.data ?? {}
  const afterWithdrawal = order.packed
    ? t('Pay everything back within 14 days, as soon as the goods are here.')
    : t('Do not send it. Cancel the order and pay everything back.')

  return (
    <>
      {missingCount > 0 && <p class="note">{t('Asking Stripe for the address…')}</p>}
      {customer && (
        <>
          <ShippingAddress customer={customer} />
          <a href={`mailto:${customer.email}`}>{customer.email}</a> {customer.phone}
          <p class="note">{t('From Stripe. The shop does not keep it, so that it can be deleted.')}</p>
        </>
      )}
      {withdrawn !== undefined && order.state !== 'cancelled' && (
        <Banner
          head={t('The customer has withdrawn from the contract: {day}.', {
            day: formatLongDate(toShopDate(withdrawn)),
          })}
          more={afterWithdrawal}
        />
      )}
      {dispute !== undefined && (
        <Banner
          head={t('The customer’s bank takes the money back: {reason}.', { reason: dispute })}
          more={t('Answer at Stripe, and send nothing until that is settled.')}
        />
      )}
      {took !== undefined && (
        <Banner
          head={t('Stripe took {took}, and the order costs {total}.', { took, total: formatCurrency(order.total) })}
          more={t('Compare the payment at Stripe, and give back what is too much.')}
        />
      )}
      {mail !== 'sent' && (
        <Banner
          head={t('The customer has no confirmation: {why}.', { why: mail })}
          more={t('Write to him yourself, and look at the account for e-mails in Online.')}
        />
      )}
    </>
  )
}
