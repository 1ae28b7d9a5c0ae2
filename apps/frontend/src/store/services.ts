import { Checkout } from './checkout.ts'
import { Letters } from './letters.ts'
import { type ShopParts, StoreOrders } from './orders.ts'
import { Payments } from './payments.ts'
import { Pictures } from './pictures.ts'
import { Store } from './store.ts'
import { StoreUpkeep } from './upkeep.ts'

export interface OpenStore {
  readonly store: Store
  readonly pictures: Pictures
}

export type StoreServices = ReturnType<typeof storeServices>

export async function openStore(data: string, options: { currency: string; stripeUrl: string }): Promise<OpenStore> {
  const store = await Store.open(data, options)
  return { store, pictures: await Pictures.open(store.folder) }
}

export function storeServices(open: OpenStore, shop: ShopParts, warn: (message: string) => void) {
  const { store } = open
  const orders = new StoreOrders(shop)
  const letters = new Letters({ store, orders, warn })
  const payments = new Payments({ store, orders, letters })
  const checkout = new Checkout({ store, orders, payments, letters })
  const upkeep = new StoreUpkeep({ store, orders, payments, warn })

  return { ...open, orders, letters, payments, checkout, upkeep }
}
