import { useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { baseUrl, externalUrl, getProductTitle, products } from '../../shop-state.ts'
import { Card } from '../../ui/layout.tsx'
import { CopyableText, LocalOnlyNotice, SelectField } from '../controls.tsx'

export function ShareCard() {
  const storeUrl = externalUrl.value ?? baseUrl

  return (
    <Card title={t('Link to your store')}>
      {externalUrl.value === null && <LocalOnlyNotice />}
      <CopyableText text={storeUrl} />
      {products.value.size > 0 && <BuyButtonBuilder storeUrl={storeUrl} />}
    </Card>
  )
}

function BuyButtonBuilder({ storeUrl }: { storeUrl: string }) {
  const [chosenSku, setChosenSku] = useState<string | null>(null)
  const [isOpen, setOpen] = useState(false)
  const skus = [...products.value.keys()]
  const sku = chosenSku ?? skus[0] ?? ''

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
          <CopyableText text={buildBuyButtonHtml(storeUrl, sku)} />
          <small>
            {t('The button works once you start the shop with <code>--cors</code> and your website’s URL.')}
          </small>
        </div>
      )}
    </details>
  )
}

function buildBuyButtonHtml(storeUrl: string, name: string): string {
  const escapedName = name.replace(/[&"<]/g, character => `&#${character.charCodeAt(0)};`)
  return `<button data-buy="${escapedName}">${t('Buy')}</button>
<script type="module">for (const button of document.querySelectorAll('[data-buy]')) button.onclick = async () => {
  const body = JSON.stringify({ lines: [{ name: button.dataset.buy, quantity: 1 }], home: '${storeUrl}' })
  const answer = await fetch('${storeUrl}checkout', { method: 'POST', headers: { 'content-type': 'application/json' }, body })
  const { data, error } = await answer.json(); if (data) location.href = data.url; else alert(error.message) }</script>`
}
