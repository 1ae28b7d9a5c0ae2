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
import { ApiRequestError, forEachConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { persistedSignal, safeLocalStorage } from '../../shared/storage.ts'
import { Banner, Button, Link, PageHeader, SummaryTable } from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatInteger, formatPlainAmount, formatSignedInteger, getShopDecimals } from '../format.ts'
import { sendMutation } from '../outbox.ts'
import { buildHref, navigate, route } from '../router.ts'
import { hasOnlySampleProducts, products, remainingSampleProducts, today, userCan } from '../shop-state.ts'
import { Checkbox, ErrorAlert, Form, type GetFormField } from '../ui/form.tsx'
import {
  getProductPath,
  getStockCorrections,
  parsePriceInput,
  parseQuantityInput,
  requireValidNumber,
  saveStockCount,
} from './inline-edit.tsx'
import { ProductTitle } from './product-search.tsx'

/** How many products the page sends in one request. The shop takes at most 1 MiB. */
const togetherMax = 300
const rowsShown = 10

type Change = ImportPlan['changes'][number]

/** A product file, with the meanings that the user has chosen for its columns */
type Brought = { fileName: string; opened: OpenedFile | Error; told: ColumnOverrides }
const brought = signal<Brought | null>(null)
const remembered = persistedSignal<SavedColumnMappings>('columns', [], safeLocalStorage)

async function bring(files: FileList | null | undefined): Promise<void> {
  const file = files?.[0]
  if (file === undefined) return
  const open = async () => openProductFile(new Uint8Array(await file.arrayBuffer()), file.name, getShopDecimals())
  brought.value = { fileName: file.name, opened: await open().catch(error => error), told: new Map() }
  navigate(buildHref('start', 'file'))
}

/** Parses a product file. Rows with mistakes are skipped, described in `remarks`, and counted in `unreadable`. */
function read({ opened, told }: Brought) {
  try {
    if (opened instanceof Error) throw opened
    const options = {
      overrides: told,
      savedMappings: remembered.peek(),
      today: today.peek(),
      decimals: getShopDecimals(),
    }
    return { ...readProducts(opened, options), unreadable: 0 }
  } catch (error) {
    const {
      message,
      columns = [],
      validProducts = [],
      invalidRowCount = 0,
    } = error as Error & Partial<ProductFileError>
    const [remarks, unreadable] = [message.split(/\n\s*/), validProducts.length > 0 ? invalidRowCount : 0]
    return {
      products: validProducts,
      columns,
      notes: remarks,
      unreadable,
      isPriceList: false,
      isThirdPartyExport: false,
    }
  }
}

/** Opens a file that is dropped on any view. */
export function handleFileDrop(event: DragEvent): void {
  if (!userCan('stock')) return
  event.preventDefault()
  document.body.classList.toggle('over', event.type === 'dragover')
  if (event.type === 'drop') void bring(event.dataTransfer?.files)
}

/** The view for adding products, by importing a file or by typing them in */
export function ImportView() {
  const { itemId } = route.value
  if (itemId === 'open') {
    const all = { count: products.value.size }
    const why =
      remainingSampleProducts.value.length === 0
        ? t('{count} products, and the samples are gone.', all)
        : t('{count} products.', all)

    return (
      <PageHeader head={t('The shop is open.')} why={why}>
        <Link class="link main" to={buildHref('shop')} label={t('Sell something')} />
        <Link to={buildHref('access', 'invite')} label={t('Invite somebody')} />
      </PageHeader>
    )
  }
  if (itemId === 'file' && brought.value !== null) return <FileView file={brought.value} />

  return (
    <>
      <PageHeader
        head={t('Bring your products.')}
        why={t(
          'Any list will do: from a spreadsheet, or from the shop that you have now. A product that is here already gets what is new.',
        )}
      />
      <div class="split work">
        <label class="drop choice">
          <h2>{t('Drop a file here')}</h2>
          <span class="quiet">{t('CSV, Excel or JSON')}</span>
          <span class="file">
            {t('Choose a file')}
            <input
              type="file"
              aria-label={t('Choose a file')}
              accept=".csv,.xlsx,.json,.tsv,.txt"
              onChange={event => bring(event.currentTarget.files)}
            />
          </span>
        </label>
        <TypeThree />
      </div>
      {remainingSampleProducts.value.length > 0 && (
        <p class="note">
          {t('The shop has {count} samples to try it with.', { count: remainingSampleProducts.value.length })}{' '}
          <Button class="bare" onClick={() => removeSamples()} label={t('Remove them')} />
        </p>
      )}
    </>
  )
}

async function removeSamples(kept: ReadonlySet<string> = new Set()): Promise<void> {
  const gone = remainingSampleProducts.peek().filter(({ name }) => !kept.has(name))
  await forEachConcurrently(gone, ({ name }) =>
    sendMutation(t('{product} taken off sale', { product: name }), 'DELETE', getProductPath(name)),
  )
}

const fieldsOf = (row: number) => [
  { name: `title ${row}`, 'aria-label': t('Title {row}', { row }), required: row === 1 },
  { name: `price ${row}`, 'aria-label': t('Price {row}', { row }), inputMode: 'decimal' as const },
  { name: `stock ${row}`, 'aria-label': t('Stock {row}', { row }), inputMode: 'numeric' as const },
]

function TypeThree() {
  const open = async (field: GetFormField) => {
    const rows = [1, 2, 3].filter(row => field(`title ${row}`) !== '')
    const listed = rows.map(row => ({
      name: field(`title ${row}`),
      price: requireValidNumber(parsePriceInput(field(`price ${row}`))),
      ...(field(`stock ${row}`) !== '' && { quantity: requireValidNumber(parseQuantityInput(field(`stock ${row}`))) }),
    }))
    const [problem] = await openWith(t('what you typed'), listed, hasOnlySampleProducts.peek())
    if (problem !== undefined) throw new ApiRequestError('INVALID', problem)
  }

  return (
    <Form class="card" draftKey="three products" onSubmit={open}>
      <h2>{t('Or type three')}</h2>
      <div class="three">
        <small>{t('Title')}</small>
        <small>{t('Price')}</small>
        <small>{t('Stock')}</small>
        {[1, 2, 3].flatMap(fieldsOf).map(field => (
          <input key={field.name} {...field} />
        ))}
      </div>
      <Button type="submit" class="main" label={hasOnlySampleProducts.value ? t('Open the shop') : t('Put on sale')} />
    </Form>
  )
}

/** Puts products on sale, and optionally removes the demo products. Returns an error message for each rejected product. */
async function openWith(source: string, changes: readonly Change[], isWithoutSamples: boolean): Promise<string[]> {
  // A new product with the same name as a removed sample product must not inherit the sample's stock.
  const none = new Set(isWithoutSamples ? remainingSampleProducts.peek().map(({ name }) => name) : [])
  const counts = await getStockCorrections(changes.map(each => (none.has(each.name) ? { quantity: 0, ...each } : each)))
  const problems = await carryOut(source, changes)
  if (problems.length > 0) return problems

  await forEachConcurrently(counts, saveStockCount)
  if (isWithoutSamples) await removeSamples(new Set(changes.map(({ name }) => name)))
  navigate(buildHref('start', 'open'))
  return []
}

function FileView({ file }: { file: Brought }) {
  const { fileName, told } = file
  const {
    products: listed,
    columns,
    unreadable,
    notes,
    isPriceList,
    isThirdPartyExport,
  } = useMemo(() => read(file), [file])

  const [problems, setProblems] = useState<readonly string[]>([])
  const { run, isBusy, error: refusal } = useAction()
  const [isCounted, setCounted] = useState(false)
  const isNewShop = hasOnlySampleProducts.value
  const [isWithoutSamples, setWithoutSamples] = useState(isNewShop)
  const shop = isNewShop && isWithoutSamples ? [] : [...products.value.values()]
  const { changes, counts } = planImport(listed, shop, { counted: !isThirdPartyExport, isPriceList })
  const saved = changes.length + (isCounted ? counts.length : 0)

  const start = () =>
    run(async () => {
      remembered.value = mergeColumnMappings(remembered.value, told)
      if (isCounted) await forEachConcurrently(counts, saveStockCount)
      setProblems(await openWith(fileName, changes, isWithoutSamples))
    })

  const head = () => {
    if (listed.length === 0) return t('This file cannot be read yet.')
    if (changes.length + counts.length === 0) return t('There is nothing to change.')
    if (isNewShop) return t('{count} products in this file.', { count: changes.length })

    const known = changes.filter(({ name }) => products.value.has(name))
    const priced = known.filter(({ price }) => price !== undefined).length
    return `${t('{count} new products', { count: changes.length - known.length })}, ${t('{count} new prices.', { count: priced })}`
  }

  return (
    <>
      <PageHeader
        head={`${head()} ${unreadable > 0 ? t('{count} rows cannot be read.', { count: unreadable }) : ''}`}
        why={t('Nothing has changed yet. This is what <b>{file}</b> would do.', { file: fileName })}
      >
        {saved > 0 && (
          <Button class="main" disabled={isBusy} onClick={start}>
            {isNewShop ? t('Open the shop') : t('Save {count} changes', { count: saved })}
          </Button>
        )}
        <Link to={buildHref('start')} label={t('Another file')} />
      </PageHeader>
      <ErrorAlert error={refusal} />
      {unreadable > 0 && (
        <p>
          {t('These rows are left out. Correct them in the file, and drop it here again. Nothing is then done twice.')}
        </p>
      )}
      {[...problems, ...notes].map(problem => (
        <Banner key={problem} more={problem} />
      ))}
      <ColumnsTold columns={columns} file={file} />
      {changes.length > 0 && <Changes changes={changes} />}
      {counts.length > 0 && (
        <Checkbox
          checked={isCounted}
          onChange={() => setCounted(!isCounted)}
          label={t('Take the stock from the file, too: {count} products have another number there', {
            count: counts.length,
          })}
        />
      )}
      {remainingSampleProducts.value.length > 0 && (
        <Checkbox
          checked={isWithoutSamples}
          onChange={() => setWithoutSamples(!isWithoutSamples)}
          label={t('Remove the {count} samples', { count: remainingSampleProducts.value.length })}
        />
      )}
    </>
  )
}

function ColumnsTold({ columns, file }: { columns: readonly FileColumn[]; file: Brought }) {
  const tell = (heading: string, meaning: ColumnRole) => {
    brought.value = { ...file, told: new Map(file.told).set(heading, meaning) }
  }

  return (
    <div class="told">
      {columns.map(({ heading, role, example }) => (
        <label key={heading}>
          {heading}
          <select value={role} onChange={event => tell(heading, event.currentTarget.value as ColumnRole)}>
            {role === 'understood' && <option value={role}>{t('understood')}</option>}
            {Object.entries(columnRoles).map(([each, field]) => (
              <option key={each} value={each}>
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

/** What the file would change: the largest change of a price first, and new products last */
function Changes({ changes }: { changes: readonly Change[] }) {
  const [shown, setShown] = useState(rowsShown)
  const all = products.value

  const jumpOf = ({ name, price }: Change) => {
    const before = all.get(name)?.price
    return before === undefined || price === undefined ? 0 : (price - before) / (before || 1)
  }

  const sorted = [...changes].sort((one, other) => Math.abs(jumpOf(other)) - Math.abs(jumpOf(one)))
  return (
    <>
      <SummaryTable
        class="differences"
        headers={[t('Product'), t('Price now'), t('Then'), t('First stock')]}
        rows={sorted.slice(0, shown).map(change => {
          const { name, price, quantity } = change
          const before = all.get(name)
          const jump = Math.round(jumpOf(change) * 100)
          return [
            <ProductTitle product={{ name, title: change.title ?? before?.title }} />,
            before ? formatPlainAmount(before.price) : t('new'),
            `${jump === 0 ? '' : `${formatSignedInteger(jump)}%, `}${price === undefined ? '' : formatPlainAmount(price)}`,
            quantity === undefined ? '' : formatInteger(quantity),
          ]
        })}
      />
      {sorted.length > shown && (
        <Button onClick={() => setShown(sorted.length)} label={t('Show all {count}', { count: sorted.length })} />
      )}
    </>
  )
}

/** Sends product changes in batches that are safe to retry. Returns messages about the changes that the shop refused. */
async function carryOut(source: string, changes: readonly Change[]): Promise<string[]> {
  const problems: string[] = []
  for (let from = 0; from < changes.length; from += togetherMax) {
    const part = changes.slice(from, from + togetherMax)
    const rows = { first: formatInteger(from + 1), last: formatInteger(from + part.length), source }
    const what = t('Rows {first} to {last} of {source}', rows)
    const { data } = await sendMutation<{ data: { name: string; error?: Error }[] }>(what, 'PUT', '/products', part)

    for (const { name, error } of data) {
      if (error !== undefined) problems.push(`${name}: ${error.message}.`)
    }
  }

  return problems
}
