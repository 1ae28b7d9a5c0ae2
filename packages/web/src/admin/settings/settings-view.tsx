import type { ComponentType } from 'preact'
import { useEffect } from 'preact/hooks'
import { startPolling } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { buildHref, route } from '../state/router.ts'
import { EmptyState, PageHeader } from '../ui/layout.tsx'
import { BackupsSection } from './backups/backups-section.tsx'
import { EmailSection } from './email/email-section.tsx'
import { SettingsSaveBar } from './form/save-bar.tsx'
import { loadStoreSettings, type SectionProps, storeSettings } from './form/store-settings.ts'
import { LegalSection } from './legal/legal-section.tsx'
import { PaymentsSection } from './payments/payments-section.tsx'
import { ShippingSection } from './shipping/shipping-section.tsx'
import { StaffSection } from './staff/staff-section.tsx'
import { StoreSection } from './store/store-section.tsx'
import { SystemView } from './system/system-view.tsx'
import { TaxesSection } from './taxes/taxes-section.tsx'

/** How soon the screen shows what another owner has changed. */
const pollIntervalMs = 10_000

interface Section {
  id: string
  label: string
  component: ComponentType
}

/** Shows a section once the store's settings have loaded. */
const withStore = (Content: ComponentType<SectionProps>) => () =>
  storeSettings.value === null ? <EmptyState text={t('Loading settings…')} /> : <Content store={storeSettings.value} />

const sections: readonly [Section, ...Section[]] = [
  { id: 'store', label: t('Store'), component: withStore(StoreSection) },
  { id: 'payments', label: t('Payments'), component: withStore(PaymentsSection) },
  { id: 'shipping', label: t('Shipping'), component: withStore(ShippingSection) },
  { id: 'taxes', label: t('Taxes and discounts'), component: withStore(TaxesSection) },
  { id: 'email', label: t('Email'), component: withStore(EmailSection) },
  { id: 'legal', label: t('Legal'), component: withStore(LegalSection) },
  { id: 'staff', label: t('Staff'), component: StaffSection },
  { id: 'backups', label: t('Backups'), component: BackupsSection },
  { id: 'system', label: t('System'), component: SystemView },
]

export function SettingsView() {
  const current = sections.find(({ id }) => id === route.value.itemId) ?? sections[0]
  useEffect(() => startPolling(pollIntervalMs, loadStoreSettings), [])

  return (
    <>
      <PageHeader title={t('Settings')} />
      <div class="settings">
        <SectionLinks current={current} />
        <div class="stack">
          <current.component />
        </div>
      </div>
      <SettingsSaveBar />
    </>
  )
}

function SectionLinks({ current }: { current: Section }) {
  return (
    <nav class="sections" aria-label={t('Settings')}>
      {sections.map(({ id, label }) => (
        <a key={id} href={buildHref('settings', id)} aria-current={id === current.id ? 'page' : undefined}>
          {label}
        </a>
      ))}
    </nav>
  )
}
