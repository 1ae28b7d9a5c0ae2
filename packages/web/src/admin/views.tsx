import type { ComponentType } from 'preact'
import { t } from '../shared/i18n.ts'
import { HomeView } from './home/home-view.tsx'
import { OrdersView } from './orders/orders-view.tsx'
import { ImportView } from './products/import-view.tsx'
import { ProductsView } from './products/products-view.tsx'
import { RegisterView } from './register/register-view.tsx'
import { type AdminView, route } from './router.ts'
import { SalesView } from './sales/sales-view.tsx'
import { OnlineStoreView } from './settings/online-store/online-store-view.tsx'
import { StaffView } from './settings/staff/staff-view.tsx'
import { ShipView } from './shipping/ship-view.tsx'

interface ViewConfig {
  component: ComponentType
  label: string
  /** What a user needs to open the view. Public views have none. */
  permission?: 'owner' | 'orders' | 'stock'
}

const SettingsSection = () => (route.value.itemId === 'staff' ? <StaffView /> : <OnlineStoreView />)

export const views: Record<AdminView, ViewConfig> = {
  home: { component: HomeView, label: t('Home'), permission: 'orders' },
  orders: { component: OrdersView, label: t('Orders'), permission: 'orders' },
  ship: { component: ShipView, label: t('Ship'), permission: 'orders' },
  products: { component: ProductsView, label: t('Products'), permission: 'stock' },
  import: { component: ImportView, label: t('Import products'), permission: 'stock' },
  register: { component: RegisterView, label: t('Register') },
  sales: { component: SalesView, label: t('Sales'), permission: 'orders' },
  settings: { component: SettingsSection, label: t('Settings'), permission: 'owner' },
  more: { component: RegisterView, label: t('More') },
}
