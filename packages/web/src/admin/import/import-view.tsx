import type {
  ColumnOverrides,
  ColumnRole,
  FileColumn,
  ImportPlan,
  OpenedFile,
  SavedColumnMappings,
} from '@bazaar/products'
import {
  columnRoles,
  getFieldLabel,
  mergeColumnMappings,
  openProductFile,
  type ProductFileError,
  planImport,
  readProducts,
} from '@bazaar/products'
import { signal } from '@preact/signals'
import { useMemo, useState } from 'preact/hooks'
import { ApiRequestError, requestConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { persistedSignal, safeLocalStorage } from '../../shared/storage.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatInteger, formatPlainAmount, formatSignedInteger, getShopDecimals } from '../format.ts'
import { sendMutation } from '../outbox.ts'
import { parsePriceInput, parseQuantityInput, requireValidNumber } from '../products/number-input.ts'
import { getProductPath, getStockCorrections, saveStockCount } from '../products/product-api.ts'
import { ProductTitle } from '../products/product-search.tsx'
import { SummaryTable } from '../products/tables.tsx'
import { buildHref, navigate, route } from '../router.ts'
import { hasOnlySampleProducts, isOwner, products, remainingSampleProducts, today, userCan } from '../shop-state.ts'
import { storeInfo } from '../store-info.ts'
import { Button, ButtonLink } from '../ui/button.tsx'
import { Checkbox, ErrorAlert, Form, type GetFormField } from '../ui/form.tsx'
import { Notice, PageHeader } from '../ui/layout.tsx'

/** How many products are sent per request. The server accepts bodies of up to 1 MiB. */
const batchSize = 300
const previewRowCount = 10

type PlannedChange = ImportPlan['changes'][number]

/** An uploaded product file, with the column roles that the user has chosen for it. */
type Upload = { fileName: string; contents: OpenedFile | Error; overrides: ColumnOverrides }

const currentUpload = signal<Upload | null>(null)
const savedMappings = persistedSignal<SavedColumnMappings>('columns', [], safeLocalStorage)

async function openUpload(files: FileList | null | undefined): Promise<void> {
  const file = files?.[0]
  if (file === undefined) return

  const openFile = async () => openProductFile(new Uint8Array(await file.arrayBuffer()), file.name, getShopDecimals())
  const contents = await openFile().catch(error => error)
  currentUpload.value = { fileName: file.name, contents, overrides: new Map() }
  navigate(buildHref('import', 'file'))
}

/** Parses a product file. Invalid rows are skipped, described in `notes`, and counted in `skippedRowCount`. */
function parseUpload({ contents, overrides }: Upload) {
  try {
    if (contents instanceof Error) throw contents

    const options = { overrides, savedMappings: savedMappings.peek(), today: today.peek(), decimals: getShopDecimals() }
    return { ...readProducts(contents, options), skippedRowCount: 0 }
  } catch (error) {
    const {
      message,
      columns = [],
      validProducts = [],
      invalidRowCount = 0,
    } = error as Error & Partial<ProductFileError>

    return {
      products: validProducts,
      columns,
      notes: message.split(/\n\s*/),
      skippedRowCount: validProducts.length > 0 ? invalidRowCount : 0,
      isPriceList: false,
      isThirdPartyExport: false,
    }
  }
}

/** Starts an import when a file is dropped on any view. */
export function handleFileDrop(event: DragEvent): void {
  if (!userCan('stock')) return

  event.preventDefault()
  document.body.classList.toggle('over', event.type === 'dragover')
  if (event.type === 'drop') void openUpload(event.dataTransfer?.files)
}

/** Adds products, either from a file or typed in. */
export const ImportView = () => (
  <div class="products">
    <ImportStep />
  </div>
)

function ImportStep() {
  const { itemId } = route.value
  if (itemId === 'open') return <ImportComplete />
  if (itemId === 'file' && currentUpload.value !== null) return <ImportPreview upload={currentUpload.value} />
  return <ImportStart />
}

function ImportComplete() {
  const count = products.value.size
  const subtitle =
    remainingSampleProducts.value.length === 0
      ? t('{count} products, and the samples are gone.', { count })
      : t('{count} products.', { count })

  return (
    <PageHeader title={t('Products added')} subtitle={subtitle}>
      <ButtonLink variant="primary" href={buildHref('register')} label={t('Sell something')} />
      <ButtonLink href={buildHref('settings', 'staff', 'invite')} label={t('Invite staff')} />
      {isOwner.value && storeInfo.value?.state === 'none' && (
        <ButtonLink href={buildHref('home', 'setup')} label={t('Continue store setup')} />
      )}
    </PageHeader>
  )
}

function ImportStart() {
  return (
    <>
      <PageHeader
        title={t('Import products')}
        subtitle={t('Upload a spreadsheet or an export from your current shop. Existing products are updated.')}
      />
      <div class="import-options">
        <label class="drop">
          <h2>{t('Drop a file here')}</h2>
          <span class="quiet">{t('CSV, Excel or JSON')}</span>
          <span class="button">
            {t('Choose a file')}
            <input
              class="visually-hidden"
              type="file"
              aria-label={t('Choose a file')}
              accept=".csv,.xlsx,.json,.tsv,.txt"
              onChange={event => openUpload(event.currentTarget.files)}
            />
          </span>
        </label>
        <QuickAddForm />
      </div>
      {remainingSampleProducts.value.length > 0 && (
        <p class="note">
          {t('The shop has {count} samples to try it with.', { count: remainingSampleProducts.value.length })}{' '}
          <Button variant="link" onClick={() => removeSamples()} label={t('Remove them')} />
        </p>
      )}
    </>
  )
}

async function removeSamples(namesToKeep: ReadonlySet<string> = new Set()): Promise<void> {
  const samples = remainingSampleProducts.peek().filter(({ name }) => !namesToKeep.has(name))
  await requestConcurrently(samples, ({ name }) =>
    sendMutation(t('{product} taken off sale', { product: name }), 'DELETE', getProductPath(name)),
  )
}

const quickAddRows = [1, 2, 3]

const getRowInputs = (row: number) => [
  { name: `title ${row}`, 'aria-label': t('Title {row}', { row }), required: row === 1 },
  { name: `price ${row}`, 'aria-label': t('Price {row}', { row }), inputMode: 'decimal' as const },
  { name: `stock ${row}`, 'aria-label': t('Stock {row}', { row }), inputMode: 'numeric' as const },
]

function QuickAddForm() {
  const submit = async (getField: GetFormField) => {
    const rows = quickAddRows.filter(row => getField(`title ${row}`) !== '')
    const newProducts = rows.map(row => ({
      name: getField(`title ${row}`),
      price: requireValidNumber(parsePriceInput(getField(`price ${row}`))),
      ...(getField(`stock ${row}`) !== '' && {
        quantity: requireValidNumber(parseQuantityInput(getField(`stock ${row}`))),
      }),
    }))

    const [problem] = await importProducts(t('what you typed'), newProducts, hasOnlySampleProducts.peek())
    if (problem !== undefined) throw new ApiRequestError('INVALID', problem)
  }

  return (
    <Form class="card padded stack" draftKey="three products" onSubmit={submit}>
      <h2>{t('Or add a few by hand')}</h2>
      <div class="three">
        <small>{t('Title')}</small>
        <small>{t('Price')}</small>
        <small>{t('Stock')}</small>
        {quickAddRows.flatMap(getRowInputs).map(inputProps => (
          <input key={inputProps.name} {...inputProps} />
        ))}
      </div>
      <Button
        type="submit"
        variant="primary"
        label={hasOnlySampleProducts.value ? t('Save products') : t('Put on sale')}
      />
    </Form>
  )
}

/** Saves products and optionally removes the samples. Returns an error message for each rejected product. */
async function importProducts(
  source: string,
  changes: readonly PlannedChange[],
  shouldRemoveSamples: boolean,
): Promise<string[]> {
  // A new product with the same name as a removed sample product must not inherit the sample's stock.
  const sampleNames = new Set(shouldRemoveSamples ? remainingSampleProducts.peek().map(({ name }) => name) : [])
  const withStock = changes.map(change => (sampleNames.has(change.name) ? { quantity: 0, ...change } : change))
  const stockCorrections = await getStockCorrections(withStock)

  const problems = await sendInBatches(source, changes)
  if (problems.length > 0) return problems

  await requestConcurrently(stockCorrections, saveStockCount)
  if (shouldRemoveSamples) await removeSamples(new Set(changes.map(({ name }) => name)))
  navigate(buildHref('import', 'open'))
  return []
}

function ImportPreview({ upload }: { upload: Upload }) {
  const { fileName, overrides } = upload
  const parsed = useMemo(() => parseUpload(upload), [upload])
  const { columns, skippedRowCount, notes, isPriceList, isThirdPartyExport } = parsed

  const [problems, setProblems] = useState<readonly string[]>([])
  const { run, isBusy, error } = useAction()
  const [shouldImportStock, setImportStock] = useState(false)
  const isNewShop = hasOnlySampleProducts.value
  const [shouldRemoveSamples, setRemoveSamples] = useState(isNewShop)

  const existingProducts = isNewShop && shouldRemoveSamples ? [] : [...products.value.values()]
  const { changes, counts: stockCorrections } = planImport(parsed.products, existingProducts, {
    counted: !isThirdPartyExport,
    isPriceList,
  })
  const changeCount = changes.length + (shouldImportStock ? stockCorrections.length : 0)

  const runImport = () =>
    run(async () => {
      savedMappings.value = mergeColumnMappings(savedMappings.value, overrides)
      if (shouldImportStock) await requestConcurrently(stockCorrections, saveStockCount)
      setProblems(await importProducts(fileName, changes, shouldRemoveSamples))
    })

  const getSummary = () => {
    if (parsed.products.length === 0) return t('This file cannot be read yet.')
    if (changes.length + stockCorrections.length === 0) return t('There is nothing to change.')
    if (isNewShop) return t('{count} products in this file.', { count: changes.length })

    const updates = changes.filter(({ name }) => products.value.has(name))
    const priceChangeCount = updates.filter(({ price }) => price !== undefined).length
    const newProducts = t('{count} new products', { count: changes.length - updates.length })
    return `${newProducts}, ${t('{count} new prices.', { count: priceChangeCount })}`
  }

  return (
    <>
      <PageHeader
        title={`${getSummary()} ${skippedRowCount > 0 ? t('{count} rows cannot be read.', { count: skippedRowCount }) : ''}`}
        subtitle={t('Nothing has changed yet. This is what <b>{file}</b> would do.', { file: fileName })}
      >
        {changeCount > 0 && (
          <Button variant="primary" disabled={isBusy} onClick={runImport}>
            {isNewShop ? t('Save products') : t('Save {count} changes', { count: changeCount })}
          </Button>
        )}
        <ButtonLink href={buildHref('import')} label={t('Another file')} />
      </PageHeader>
      <ErrorAlert error={error} />
      {skippedRowCount > 0 && (
        <p>
          {t('These rows are left out. Correct them in the file, and drop it here again. Nothing is then done twice.')}
        </p>
      )}
      {[...problems, ...notes].map(problem => (
        <Notice key={problem}>{problem}</Notice>
      ))}
      <ColumnMapping columns={columns} upload={upload} />
      {changes.length > 0 && <ChangeTable changes={changes} />}
      {stockCorrections.length > 0 && (
        <Checkbox
          checked={shouldImportStock}
          onChange={() => setImportStock(!shouldImportStock)}
          label={t('Take the stock from the file, too: {count} products have another number there', {
            count: stockCorrections.length,
          })}
        />
      )}
      {remainingSampleProducts.value.length > 0 && (
        <Checkbox
          checked={shouldRemoveSamples}
          onChange={() => setRemoveSamples(!shouldRemoveSamples)}
          label={t('Remove the {count} samples', { count: remainingSampleProducts.value.length })}
        />
      )}
    </>
  )
}

function ColumnMapping({ columns, upload }: { columns: readonly FileColumn[]; upload: Upload }) {
  const setRole = (heading: string, role: ColumnRole) => {
    currentUpload.value = { ...upload, overrides: new Map(upload.overrides).set(heading, role) }
  }

  return (
    <div class="told">
      {columns.map(({ heading, role, example }) => (
        <label key={heading}>
          {heading}
          <select value={role} onChange={event => setRole(heading, event.currentTarget.value as ColumnRole)}>
            {role === 'understood' && <option value={role}>{t('understood')}</option>}
            {Object.entries(columnRoles).map(([option, field]) => (
              <option key={option} value={option}>
                {getFieldLabel(field)}
              </option>
            ))}
          </select>
          <span>{example}</span>
        </label>
      ))}
    </div>
  )
}

/** Lists what the file would change, starting with the largest relative price change. */
function ChangeTable({ changes }: { changes: readonly PlannedChange[] }) {
  const [limit, setLimit] = useState(previewRowCount)
  const currentProducts = products.value

  const getRelativePriceChange = ({ name, price }: PlannedChange) => {
    const oldPrice = currentProducts.get(name)?.price
    return oldPrice === undefined || price === undefined ? 0 : (price - oldPrice) / (oldPrice || 1)
  }

  const sorted = [...changes].sort((a, b) => Math.abs(getRelativePriceChange(b)) - Math.abs(getRelativePriceChange(a)))
  return (
    <>
      <SummaryTable
        class="differences"
        headers={[t('Product'), t('Price now'), t('Then'), t('First stock')]}
        rows={sorted.slice(0, limit).map(change => {
          const { name, price, quantity } = change
          const existing = currentProducts.get(name)
          const percentChange = Math.round(getRelativePriceChange(change) * 100)
          const percentPrefix = percentChange === 0 ? '' : `${formatSignedInteger(percentChange)}%, `
          const newPrice = price === undefined ? '' : formatPlainAmount(price)

          return [
            <ProductTitle product={{ name, title: change.title ?? existing?.title }} />,
            existing ? formatPlainAmount(existing.price) : t('new'),
            percentPrefix + newPrice,
            quantity === undefined ? '' : formatInteger(quantity),
          ]
        })}
      />
      {sorted.length > limit && (
        <Button onClick={() => setLimit(sorted.length)} label={t('Show all {count}', { count: sorted.length })} />
      )}
    </>
  )
}

/** Sends product changes in batches that are safe to retry. Returns a message for each rejected change. */
async function sendInBatches(source: string, changes: readonly PlannedChange[]): Promise<string[]> {
  const problems: string[] = []
  for (let offset = 0; offset < changes.length; offset += batchSize) {
    const batch = changes.slice(offset, offset + batchSize)
    const range = { first: formatInteger(offset + 1), last: formatInteger(offset + batch.length), source }
    const description = t('Rows {first} to {last} of {source}', range)
    const { data } = await sendMutation<{ data: { name: string; error?: Error }[] }>(
      description,
      'PUT',
      '/products',
      batch,
    )

    for (const { name, error } of data) {
      if (error !== undefined) problems.push(`${name}: ${error.message}.`)
    }
  }

  return problems
}
