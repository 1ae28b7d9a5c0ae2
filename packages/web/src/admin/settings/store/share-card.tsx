import type { Language } from '@bazaar/contract'
import { adjustAccent } from '@bazaar/contract/store/color'
import { chooseLanguage } from '@bazaar/contract/util/languages'
import { useState } from 'preact/hooks'
import { language, t } from '../../../shared/i18n.ts'
import { getProductTitle, products } from '../../state/product-state.ts'
import { baseUrl, externalUrl } from '../../state/shop-urls.ts'
import { CopyableText } from '../../ui/copyable-text.tsx'
import { Card } from '../../ui/layout.tsx'
import { LocalOnlyNotice, SelectField } from '../form/controls.tsx'
import type { SectionProps } from '../form/store-settings.ts'

/** The seller's website may be in a language that the admin lacks. */
const buyLabels: Record<Language, string> = { en: 'Buy', de: 'Kaufen', es: 'Comprar', fr: 'Acheter' }

export function ShareCard({ store }: SectionProps) {
  const storeUrl = externalUrl.value ?? baseUrl

  return (
    <Card title={t('Link to your store')}>
      {externalUrl.value === null && <LocalOnlyNotice />}
      <CopyableText text={storeUrl} />
      {products.value.size > 0 && <BuyButtonBuilder storeUrl={storeUrl} accentColor={store.accentColor} />}
    </Card>
  )
}

function BuyButtonBuilder({ storeUrl, accentColor }: { storeUrl: string; accentColor: string | null }) {
  const [chosenSku, setChosenSku] = useState<string | null>(null)
  const [label, setLabel] = useState(buyLabels[chooseLanguage(language)])
  const [isOpen, setOpen] = useState(false)
  const skus = [...products.value.keys()]
  const sku = chosenSku ?? skus[0] ?? ''
  const cartUrl = `${storeUrl}cart?add=${encodeURIComponent(sku)}&quantity=1`

  return (
    <details onToggle={event => setOpen(event.currentTarget.open)}>
      <summary>{t('Add a Buy button to your own website')}</summary>
      {isOpen && (
        <div class="stack">
          <SelectField
            label={t('Product')}
            options={skus.map(name => [name, getProductTitle(name)])}
            value={sku}
            onChange={setChosenSku}
          />
          <SelectField
            label={t('Button text')}
            options={Object.values(buyLabels).map(text => [text, text])}
            value={label}
            onChange={setLabel}
          />
          <CopyableText text={buildBuyButtonHtml(cartUrl, label, accentColor)} />
          <small>
            {t('The button puts the product in your store’s cart, where customers see shipping and your terms.')}
          </small>
        </div>
      )}
    </details>
  )
}

/**
 * A plain link needs no script and no CORS, so it works in any website builder. It shows no price, so the seller
 * needn't update it when the price changes.
 */
function buildBuyButtonHtml(url: string, label: string, accentColor: string | null): string {
  const colors = `background: ${adjustAccent(accentColor, 'light')}; color: #fff`
  const style = `display: inline-block; padding: 12px 24px; border-radius: 8px; ${colors}; text-decoration: none`

  return `<a href="${url.replaceAll('&', '&amp;')}" style="${style}">${label}</a>`
}
