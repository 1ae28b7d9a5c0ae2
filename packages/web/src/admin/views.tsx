import type { ComponentType } from 'preact'
import { t } from '../shared/i18n.ts'
import { BuyersView } from './buyers/buyers-view.tsx'
import { MoreView } from './frame/more-view.tsx'
import { HomeView } from './home/home-view.tsx'
import { WelcomeView } from './home/welcome-view.tsx'
import { ImportView } from './import/import-view.tsx'
import { OrdersView } from './orders/orders-view.tsx'
import { ProductsView } from './products/products-view.tsx'
import { RegisterView } from './register/register-view.tsx'
import { SalesView } from './sales/sales-view.tsx'
import { SettingsView } from './settings/settings-view.tsx'
import { ShipView } from './shipping/ship-view.tsx'
import type { AdminView } from './state/router.ts'

interface ViewConfig {
  component: ComponentType
  label: string
}

export const views: Record<AdminView, ViewConfig> = {
  welcome: { component: WelcomeView, label: t('Welcome') },
  home: { component: HomeView, label: t('Home') },
  orders: { component: OrdersView, label: t('Orders') },
  buyers: { component: BuyersView, label: t('Buyers of a product') },
  ship: { component: ShipView, label: t('Ship') },
  products: { component: ProductsView, label: t('Products') },
  import: { component: ImportView, label: t('Import products') },
  register: { component: RegisterView, label: t('Register') },
  sales: { component: SalesView, label: t('Sales') },
  settings: { component: SettingsView, label: t('Settings') },
  more: { component: MoreView, label: t('More') },
}
