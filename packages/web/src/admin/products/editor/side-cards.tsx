import type { Listing } from '@bazaar/contract'
import type { ListingTextName } from '@bazaar/contract/store/listing-rules'
import { maxListingLabelLength } from '@bazaar/contract/store/listing-rules'
import { useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { formatPlainAmount } from '../../state/format.ts'
import { findKnownSku, listingCategories } from '../../state/listing-state.ts'
import { getCommittedUnits } from '../../state/product-state.ts'
import { baseUrl, externalUrl } from '../../state/shop-urls.ts'
import { Button } from '../../ui/button.tsx'
import { Field, MoneyInput, TextField } from '../../ui/fields.tsx'
import { parseLaunchTime, toLaunchTimeInput } from '../../ui/launch-time.ts'
import { LaunchTimeField } from '../../ui/launch-time-field.tsx'
import { Card, Notice } from '../../ui/layout.tsx'
import { isParseError, parsePriceInput } from '../../ui/number-input.ts'
import { showToast } from '../../ui/toast-state.ts'
import { CategoryOptions, newCategory } from './category-options.tsx'
import type { EditorProps } from './editor-state.ts'
import type { ProductForm } from './product-form.ts'

const createSetter = (edit: EditorProps['edit']) => (changes: Partial<ProductForm>) =>
  edit(form => ({ ...form, ...changes }))

export function PublishingCard({ form, errors, edit, link }: EditorProps & { link: string | undefined }) {
  const set = createSetter(edit)
  const [isNaming, setNaming] = useState(false)
  const categories = listingCategories.value
  const isNewCategory = isNaming || (form.category !== '' && !categories.includes(form.category))

  const chooseCategory = (choice: string) => {
    setNaming(choice === newCategory)
    set({ category: choice === newCategory ? '' : choice })
  }

  return (
    <Card>
      <Field label={t('Status')} hint={t('Drafts are hidden from your store.')}>
        <select
          value={form.isDraft ? 'draft' : 'active'}
          onChange={event => set({ isDraft: event.currentTarget.value === 'draft' })}
        >
          <option value="active">{t('Active')}</option>
          <option value="draft">{t('Draft')}</option>
        </select>
      </Field>
      <LaunchTime form={form} errors={errors} edit={edit} />
      <Field label={t('Category')}>
        <select
          value={isNewCategory ? newCategory : form.category}
          onChange={event => chooseCategory(event.currentTarget.value)}
        >
          <CategoryOptions />
        </select>
      </Field>
      {isNewCategory && (
        <TextField
          label={t('Category name')}
          maxLength={maxListingLabelLength}
          value={form.category}
          onFocus={() => setNaming(true)}
          onValueChange={category => set({ category })}
        />
      )}
      {link !== undefined && <ProductLink url={`${externalUrl.value ?? baseUrl}${link}`} />}
    </Card>
  )
}

function LaunchTime({ form, errors, edit }: EditorProps) {
  const onValueChange = (text: string) =>
    createSetter(edit)({ opensText: text || undefined, opens: parseLaunchTime(text) })

  return (
    <LaunchTimeField
      hint={t('Optional. Until then, customers see this product with a countdown.')}
      error={errors.opens}
      value={form.opensText ?? toLaunchTimeInput(form.opens)}
      onValueChange={onValueChange}
    />
  )
}

/** The Copy button is hidden over plain HTTP, where browsers provide no clipboard API. */
function ProductLink({ url }: { url: string }) {
  const copy = () => navigator.clipboard.writeText(url).then(() => showToast(t('Link copied.')))

  return (
    <div class="field">
      {t('Link')}
      <div class="row">
        <span class="grow quiet product-link">{url.replace(/^https:\/\//, '')}</span>
        {navigator.clipboard !== undefined && <Button onClick={copy} label={t('Copy')} />}
      </div>
    </div>
  )
}

const deliveryChoices = [
  ['ship', t('Ships'), t('Uses your shipping rates.')],
  ['pickup', t('Pickup only'), t('For things you can’t ship.')],
  ['none', t('Needs no shipping'), t('For tickets and services.')],
] as const

/** Uses stock counts, because staff who edit products may not be allowed to read orders. */
const hasUnitsToPack = ({ delivery, variants }: Listing): boolean =>
  delivery !== 'none' && variants.some(({ name }) => getCommittedUnits(findKnownSku(name)?.product) > 0)

export const ShippingCard = ({ form, errors, edit, listing }: EditorProps & { listing: Listing | null }) => (
  <Card title={t('Shipping')}>
    <div class="items" role="radiogroup" aria-label={t('Shipping')}>
      {deliveryChoices.map(([delivery, label, hint]) => (
        <label key={delivery} class="row">
          <input
            type="radio"
            name="delivery"
            checked={form.delivery === delivery}
            onChange={() => createSetter(edit)({ delivery })}
          />
          <span>
            {label}
            <small>{hint}</small>
          </span>
        </label>
      ))}
    </div>
    {form.delivery === 'ship' && <ExtraShippingField form={form} errors={errors} edit={edit} />}
    {form.delivery === 'none' && listing && hasUnitsToPack(listing) && (
      <Notice isAlert title={t('This product is in open orders.')}>
        {t(
          'Saving takes it off the pick list, even if it’s paid for. If those customers expect a parcel, ship it first.',
        )}
      </Notice>
    )}
  </Card>
)

function ExtraShippingField({ form, errors, edit }: EditorProps) {
  const onValueChange = (text: string) => {
    const amount = parsePriceInput(text.trim())
    createSetter(edit)({ extraShippingText: text || undefined, extraShipping: isParseError(amount) ? 0 : amount })
  }

  return (
    <Field
      label={t('Extra shipping per item')}
      hint={t('For bulky products. It’s added to your shipping rates, but not to pickup.')}
      error={errors.extraShipping}
    >
      <MoneyInput
        value={form.extraShippingText ?? (form.extraShipping ? formatPlainAmount(form.extraShipping) : '')}
        aria-invalid={errors.extraShipping ? true : undefined}
        onValueChange={onValueChange}
      />
    </Field>
  )
}

export function ManufacturerCard({ form, errors, edit }: EditorProps) {
  const set = createSetter(edit)
  const [isEntering, setEntering] = useState(false)
  const isOther = isEntering || form.manufacturer !== ''

  const choose = (choice: string) => {
    setEntering(choice === 'other')
    if (choice === 'store') set({ manufacturer: '' })
  }

  const renderTextArea = (member: ListingTextName, label: string) => (
    <Field label={label} error={errors[member]}>
      <textarea
        value={form[member]}
        aria-invalid={errors[member] ? true : undefined}
        onFocus={() => setEntering(isOther)}
        onInput={event => set({ [member]: event.currentTarget.value })}
      />
    </Field>
  )

  return (
    <Card title={t('Manufacturer and safety')}>
      <Field label={t('Manufacturer')}>
        <select value={isOther ? 'other' : 'store'} onChange={event => choose(event.currentTarget.value)}>
          <option value="store">{t('Same as my store')}</option>
          <option value="other">{t('Someone else…')}</option>
        </select>
      </Field>
      {isOther && renderTextArea('manufacturer', t('Name, postal address, and email'))}
      {renderTextArea('safety', t('Safety information'))}
    </Card>
  )
}
