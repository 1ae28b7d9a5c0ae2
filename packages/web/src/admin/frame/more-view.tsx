import { t } from '../../shared/i18n.ts'
import { buildHref } from '../state/router.ts'
import { shopInfo } from '../state/shop-info.ts'
import { baseUrl } from '../state/shop-urls.ts'
import { Icon, type IconName } from '../ui/icon.tsx'
import { Card, PageHeader } from '../ui/layout.tsx'
import { AccountSettings } from './account.tsx'
import { Brand } from './navigation.tsx'
import { visibleSections } from './sections.ts'
import { shopHealth } from './shop-health.ts'

type MoreLink = { id: IconName; label: string; href: string }

/** Everything in the sidebar that doesn't fit in a phone's tab bar. */
export function MoreView() {
  const { warning } = shopHealth.value
  const links: MoreLink[] = visibleSections.value.filter(({ isUnderMore }) => isUnderMore)
  if (shopInfo.value?.hasStore) links.push({ id: 'out', label: t('View store'), href: baseUrl })
  if (warning !== undefined) links.push({ id: 'alert', label: warning, href: buildHref('settings', 'system') })

  return (
    <div class="narrow">
      <PageHeader title={t('More')} />
      <div class="stack">
        <div class="brand row">
          <Brand />
        </div>
        {links.length > 0 && (
          <div class="card list">
            {links.map(({ id, label, href }) => (
              <a key={id} class="row" href={href}>
                <Icon name={id} />
                <b class="grow">{label}</b>
                <Icon name="chevron" />
              </a>
            ))}
          </div>
        )}
        <Card title={t('Account')}>
          <AccountSettings />
        </Card>
      </div>
    </div>
  )
}
