import type { BrandImage } from '@bazaar/contract'
import { adjustAccent, type ColorScheme, defaultAccentColor } from '@bazaar/contract/store/color'
import { useEffect, useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { StoreLogo } from '../../../shared/store-logo.tsx'
import { getFormValues } from '../form/drafts.ts'
import { parseColor } from '../form/form-values.ts'
import type { SectionProps } from '../form/store-settings.ts'

/** The storefront's header with the unsaved changes, in each color scheme that customers can get. */
export function HeaderPreview({ store }: SectionProps) {
  const { name, showsName, appearance, accentColor } = getFormValues(store)
  const logo = useMeasuredImage(store.logo)
  const accent = parseColor(accentColor.trim() || defaultAccentColor) ?? store.accentColor
  const schemes: ColorScheme[] = appearance === 'auto' ? ['light', 'dark'] : [appearance]

  return (
    <div class="header-preview" role="img" aria-label={t('Preview of your store’s header')}>
      {schemes.map(scheme => (
        <div key={scheme} class={`row ${scheme}`}>
          <span class="row">
            {logo && <StoreLogo logo={logo} alt="" isOutlined={appearance === 'auto'} />}
            {(showsName || !logo) && <b>{name.trim() || t('Shop')}</b>}
          </span>
          <span class="row preview-cart">
            {t('Cart')} <span style={{ background: adjustAccent(accent, scheme) }}>1</span>
          </span>
        </div>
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
