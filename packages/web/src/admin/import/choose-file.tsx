import { maxQuantity } from '@bazaar/contract/api/limits'
import { normalizeProductName } from '@bazaar/contract/rules/product-name'
import { ApiRequestError, requestConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatInteger } from '../state/format.ts'
import { sendMutation } from '../state/outbox.ts'
import { getProductPath } from '../state/product-api.ts'
import { products } from '../state/product-state.ts'
import { syncProducts } from '../state/product-sync.ts'
import { buildHref } from '../state/router.ts'
import { hasOnlySampleProducts, remainingSampleProducts } from '../state/sample-products.ts'
import { Button } from '../ui/button.tsx'
import { takeChosenFiles } from '../ui/chosen-files.ts'
import { Field } from '../ui/fields.tsx'
import { ErrorAlert, Form, type GetFormField } from '../ui/form.tsx'
import { Icon } from '../ui/icon.tsx'
import { PageHeader } from '../ui/layout.tsx'
import { isParseError, parsePriceInput, parseQuantityInput } from '../ui/number-input.ts'
import { listRestorableProducts } from './catalog.ts'
import { runImport } from './run-import.ts'
import { openUpload } from './upload.ts'

export const ChooseFile = () => (
  <>
    <a class="back" href={buildHref('products')}>
      ← {t('Products')}
    </a>
    <PageHeader
      title={t('Import products')}
      subtitle={t(
        'Use a spreadsheet or an export from Shopify or WooCommerce. You’ll review everything before it’s saved.',
      )}
    />
    <div class="stack">
      <FileDropZone />
      <div class="import-alternatives">
        <PasteForm />
        <QuickAddForm />
      </div>
      <SamplesNote />
    </div>
  </>
)

const FileDropZone = () => (
  <label class="import-drop">
    <span class="mark">
      <Icon name="products" />
    </span>
    <b>{t('Drop a file here')}</b>
    <small>{t('CSV, Excel, or JSON, with prices, stock, options, descriptions, and image URLs')}</small>
    <span class="button primary">
      {t('Choose a file')}
      <input
        class="visually-hidden"
        type="file"
        aria-label={t('Choose a file')}
        accept=".csv,.xlsx,.json,.tsv,.txt"
        onChange={event => openUpload(takeChosenFiles(event.currentTarget)[0])}
      />
    </span>
  </label>
)

function PasteForm() {
  const submit = (getField: GetFormField) => openUpload(new File([getField('rows')], t('Pasted rows')))

  return (
    <Form class="card padded stack" onSubmit={submit}>
      <h2>{t('Paste from a spreadsheet')}</h2>
      <Field label={t('Rows, starting with the column headings')}>
        <textarea name="rows" required spellcheck={false} wrap="off" />
      </Field>
      <Button type="submit" label={t('Review rows')} />
    </Form>
  )
}

const quickAddRows = [1, 2, 3]

const getRowInputs = (row: number) => [
  { name: `title ${row}`, 'aria-label': t('Title {row}', { row }), required: row === 1 },
  { name: `price ${row}`, 'aria-label': t('Price {row}', { row }), inputMode: 'decimal' as const },
  { name: `stock ${row}`, 'aria-label': t('Stock {row}', { row }), inputMode: 'numeric' as const },
]

/** Returns null for an empty row. An error names the row, since the form has one message for all of them. */
function parseTypedRow(getField: GetFormField, row: number): { name: string; price: number; quantity?: number } | null {
  const [name = '', priceText = '', stockText = ''] = getRowInputs(row).map(input => getField(input.name))
  if (name === '' && priceText === '' && stockText === '') return null

  const createError = (problem: string) => new ApiRequestError('INVALID', t('Row {row}: {problem}', { row, problem }))
  if (name === '') throw createError(t('Enter a title.'))
  if (priceText === '') throw createError(t('Enter a price.'))

  const price = parsePriceInput(priceText)
  if (isParseError(price)) throw createError(price)
  if (stockText === '') return { name, price }

  const quantity = parseQuantityInput(stockText)
  if (isParseError(quantity)) throw createError(quantity)
  if (quantity >= 0 && quantity <= maxQuantity) return { name, price, quantity }

  throw createError(t('Enter a stock from 0 to {max}.', { max: formatInteger(maxQuantity) }))
}

function QuickAddForm() {
  const submit = async (getField: GetFormField) => {
    const changes = quickAddRows.flatMap(row => parseTypedRow(getField, row) ?? [])
    if (changes.length === 0) return

    if (await needsReview(changes.map(({ name }) => name))) {
      return openUpload(new File([JSON.stringify(changes)], t('Typed rows')))
    }

    await runImport({
      plan: { changes, counts: [], listings: [], downloads: [] },
      shopListings: [],
      productCount: changes.length,
      shouldRemoveSamples: hasOnlySampleProducts.peek(),
      shouldDownloadImages: false,
    })
  }

  return (
    <Form class="card padded stack" draftKey="three products" onSubmit={submit}>
      <h2>{t('Add a few by hand')}</h2>
      <div class="import-quick-add">
        <small>{t('Title')}</small>
        <small>{t('Price')}</small>
        <small>{t('Stock')}</small>
        {quickAddRows.flatMap(getRowInputs).map(inputProps => (
          <input key={inputProps.name} {...inputProps} />
        ))}
      </div>
      <Button type="submit" label={t('Save products')} />
    </Form>
  )
}

/** Whether a title is repeated, or is that of an active or archived product, which saving would change. */
async function needsReview(titles: readonly string[]): Promise<boolean> {
  await syncProducts()
  const existing = [...listRestorableProducts(), ...(hasOnlySampleProducts.peek() ? [] : products.peek().values())]
  const labels = existing.flatMap(({ name, title = name, sku = name }) => [name, title, sku].map(normalizeProductName))

  const names = new Set(titles.map(normalizeProductName))
  return names.size < titles.length || labels.some(label => names.has(label))
}

function SamplesNote() {
  const { run, isBusy, error } = useAction()
  const samples = remainingSampleProducts.value
  if (samples.length === 0) return null

  const removeSamples = () =>
    requestConcurrently(samples, ({ name }) =>
      sendMutation(t('{product} deactivated', { product: name }), 'DELETE', getProductPath(name)),
    )

  return (
    <>
      <p class="quiet">
        {t('Your shop has {count} sample products.', { count: samples.length })}{' '}
        <Button variant="link" disabled={isBusy} onClick={() => run(removeSamples)} label={t('Remove samples')} />
      </p>
      <ErrorAlert error={error} />
    </>
  )
}
