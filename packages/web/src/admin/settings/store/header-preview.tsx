import type { BrandImage } from '@bazaar/contract'
import { adjustAccent, defaultAccentColor } from '@bazaar/contract/store/color'
import { Fragment } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { StoreLogo } from '../../../shared/store-logo.tsx'
import { getFormValues } from '../form/drafts.ts'
import { parseColor } from '../form/form-values.ts'
import type { SectionProps } from '../form/store-settings.ts'

const schemes = [
  ['light', t('Light')],
  ['dark', t('Dark')],
] as const

/** The storefront's header with the unsaved changes, in light and dark. */
export function HeaderPreview({ store }: SectionProps) {
  const { name, showsName, appearance, accentColor } = getFormValues(store)
  const logo = useMeasuredImage(store.logo)
  const accent = parseColor(accentColor.trim() || defaultAccentColor) ?? store.accentColor

  return (
    <div class="header-preview" role="img" aria-label={t('Preview of your store’s header')}>
      {schemes.map(([scheme, label]) => (
        <Fragment key={scheme}>
          <small>{['auto', scheme].includes(appearance) ? label : t('{scheme} (not in use)', { scheme: label })}</small>
          <div class={`row ${scheme}`}>
            <span class="row">
              {logo && <StoreLogo logo={logo} alt="" isOutlined={appearance === 'auto'} />}
              {(showsName || !logo) && <b>{name.trim() || t('Shop')}</b>}
            </span>
            <span class="row preview-cart">
              {t('Cart')} <span style={{ background: adjustAccent(accent, scheme) }}>1</span>
            </span>
          </div>
        </Fragment>
      ))}
    </div>
  )
}

/** The settings have only the logo's URL, and its outline needs its size. Returns null until the image has loaded. */
function useMeasuredImage(url: string | null): BrandImage | null {
  const [measured, setMeasured] = useState<BrandImage | null>(null)

  useEffect(() => {
    if (url === null) return

    const image = new Image()
    image.onload = () => setMeasured({ url, width: image.naturalWidth, height: image.naturalHeight })
    image.src = url
    return () => {
      image.onload = null
    }
  }, [url])

  return measured?.url === url ? measured : null
}
