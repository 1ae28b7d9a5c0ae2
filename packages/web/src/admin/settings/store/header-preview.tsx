import { adjustAccent, type ColorScheme, defaultAccentColor } from '@bazaar/contract/store/color'
import { t } from '../../../shared/i18n.ts'
import { getFormValues } from '../form/drafts.ts'
import { parseColor } from '../form/form-values.ts'
import type { SectionProps } from '../form/store-settings.ts'

/** The storefront's header with the unsaved changes, in each color scheme that customers can get. */
export function HeaderPreview({ store }: SectionProps) {
  const { name, showsName, appearance, accentColor } = getFormValues(store)
  const accent = parseColor(accentColor.trim() || defaultAccentColor) ?? store.accentColor
  const schemes: ColorScheme[] = appearance === 'auto' ? ['light', 'dark'] : [appearance]

  return (
    <div class="header-preview" role="img" aria-label={t('Preview of your store’s header')}>
      {schemes.map(scheme => (
        <div key={scheme} class={`row ${scheme}`}>
          {store.logo && <img class={appearance === 'auto' ? 'outlined' : undefined} src={store.logo} alt="" />}
          {(showsName || !store.logo) && <b>{name.trim() || t('Shop')}</b>}
          <span class="row preview-cart">
            {t('Cart')} <span style={{ background: adjustAccent(accent, scheme) }}>1</span>
          </span>
        </div>
      ))}
    </div>
  )
}
