import type { EmailKind, Language } from '@bazaar/contract'
import type { StoreOrder } from '../../payments/settlement-types.ts'
import type { StoreSettings } from '../../storage/stored-settings.ts'
import type { EmailBuyer } from './buyer-emails.ts'

/** A made-up order with the store's own shipping method, so that the owner can preview an email before any sale. */
export function createSampleOrder(
  kind: EmailKind,
  { delivery }: Pick<StoreSettings, 'delivery'>,
  currency: string,
  now: number,
): StoreOrder {
  const isPickup = kind === 'pickup'
  const method = delivery.find(({ countries }) => (countries.length === 0) === isPickup)
  const price = 25

  return {
    number: 1001,
    state: kind === 'payment-failed' || kind === 'canceled' ? 'cancelled' : 'placed',
    key: '',
    index: 0,
    until: 0,
    created: now,
    updated: now,
    lines: [{ name: 'T-Shirt', quantity: 1, price, returned: 0 }],
    extras: method ? [{ title: method.title, price: method.price }] : [],
    tracking: { carrier: 'DHL', code: '00340000000000000000' },
    payment: {
      sessionId: '',
      status: 'paid',
      isTest: false,
      currency,
      ...(kind === 'withdrawal' ? { withdrawnAt: new Date(now).toISOString() } : { refunded: price }),
      delivery: { title: method?.title ?? '', isPickup },
    },
  }
}

export function createSampleBuyer(language: Language): EmailBuyer {
  const address = {
    line1: 'Example Street 1',
    line2: null,
    postal_code: '10115',
    city: 'Berlin',
    state: null,
    country: 'DE',
  }

  return {
    buyer: { name: 'Kim Example', email: 'kim@example.org', phone: null, address },
    language,
    orderUrl: 'https://example.org/',
    withdrawalName: null,
  }
}
