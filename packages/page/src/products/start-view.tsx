import type {
  ColumnMeaning,
  FileColumn,
  ImportPlan,
  OpenedFile,
  RememberedColumns,
  ToldColumns,
} from '@bazaar/products'
import {
  columnMeanings,
  nameOfField,
  openProductFile,
  planImport,
  readProducts,
  type UnreadableProducts,
  withTold,
} from '@bazaar/products'
import { signal } from '@preact/signals'
import { useMemo, useState } from 'preact/hooks'
import { ShopRefusal, together } from '../api.ts'
import { hasOnlySamples, may, products, samples, today } from '../live.ts'
import { send } from '../outbox.ts'
import { go, linkTo, route } from '../route.ts'
import { say } from '../say.ts'
import { keptSignal, ofBrowser } from '../storage.ts'
import { Choice, type Fields, Form, RefusalNote } from '../ui/form.tsx'
import { Banner, Button, Go, Lines, Top } from '../ui/parts.tsx'
import { useAction } from '../ui/requests.ts'
import { count, decimals, plain, signed } from '../words.ts'
import { countsOf, pathOf, saveCount, taken, typedPrice, typedUnits } from './edits.tsx'
import { Titled } from './find.tsx'

/** How many products the page sends in one request. The shop takes at most 1 MiB. */
const togetherMax = 300
const rowsShown = 10

type Change = ImportPlan['changes'][number]

/** A product file, with the meanings that the user has chosen for its columns */
type Brought = { fileName: string; opened: OpenedFile | Error; told: ToldColumns }
const brought = signal<Brought | null>(null)
const remembered = keptSignal<RememberedColumns>('columns', [], ofBrowser)

async function bring(files: FileList | null | undefined): Promise<void> {
  const file = files?.[0]
  if (file === undefined) return
  const open = async () => openProductFile(new Uint8Array(await file.arrayBuffer()), file.name, decimals())
  brought.value = { fileName: file.name, opened: await open().catch(error => error), told: new Map() }
  go(linkTo('start', 'file'))
}

/** Parses a product file. Rows with mistakes are skipped, described in `remarks`, and counted in `unreadable`. */
function read({ opened, told }: Brought) {
  try {
    if (opened instanceof Error) throw opened
    const options = { told, remembered: remembered.peek(), today: today.peek(), decimals: decimals() }
    return { ...readProducts(opened, options), unreadable: 0 }
  } catch (error) {
    const { message, columns = [], others = [], rows = 0 } = error as Error & Partial<UnreadableProducts>
    const [remarks, unreadable] = [message.split(/\n\s*/), others.length > 0 ? rows : 0]
    return { products: others, columns, remarks, unreadable, isPriceList: false, isForOtherShop: false }
  }
}

/** Opens a file that is dropped on any view. */
export function handleDrop(event: DragEvent): void {
  if (!may('stock')) return
  event.preventDefault()
  document.body.classList.toggle('over', event.type === 'dragover')
  if (event.type === 'drop') void bring(event.dataTransfer?.files)
}

/** The view for adding products, by importing a file or by typing them in */
export function StartView() {
  const { at } = route.value
  if (at === 'open') {
    const all = { count: products.value.size }
    const why =
      samples.value.length === 0
        ? say('{count} products, and the samples are gone.', all)
        : say('{count} products.', all)

    return (
      <Top head={say('The shop is open.')} why={why}>
        <Go class="link main" to={linkTo('shop')} label={say('Sell something')} />
        <Go to={linkTo('access', 'invite')} label={say('Invite somebody')} />
      </Top>
    )
  }
  if (at === 'file' && brought.value !== null) return <FileView file={brought.value} />

  return (
    <>
      <Top
        head={say('Bring your products.')}
        why={say(
          'Any list will do: from a spreadsheet, or from the shop that you have now. A product that is here already gets what is new.',
        )}
      />
      <div class="split work">
        <label class="drop choice">
          <h2>{say('Drop a file here')}</h2>
          <span class="quiet">{say('CSV, Excel or JSON')}</span>
          <span class="file">
            {say('Choose a file')}
            <input
              type="file"
              aria-label={say('Choose a file')}
              accept=".csv,.xlsx,.json,.tsv,.txt"
              onChange={event => bring(event.currentTarget.files)}
            />
          </span>
        </label>
        <TypeThree />
      </div>
      {samples.value.length > 0 && (
        <p class="note">
          {say('The shop has {count} samples to try it with.', { count: samples.value.length })}{' '}
          <Button class="bare" onClick={() => removeSamples()} label={say('Remove them')} />
        </p>
      )}
    </>
  )
}

async function removeSamples(kept: ReadonlySet<string> = new Set()): Promise<void> {
  const gone = samples.peek().filter(({ name }) => !kept.has(name))
  await together(gone, ({ name }) => send(say('{product} taken off sale', { product: name }), 'DELETE', pathOf(name)))
}

const fieldsOf = (row: number) => [
  { name: `title ${row}`, 'aria-label': say('Title {row}', { row }), required: row === 1 },
  { name: `price ${row}`, 'aria-label': say('Price {row}', { row }), inputMode: 'decimal' as const },
  { name: `stock ${row}`, 'aria-label': say('Stock {row}', { row }), inputMode: 'numeric' as const },
]

function TypeThree() {
  const open = async (field: Fields) => {
    const rows = [1, 2, 3].filter(row => field(`title ${row}`) !== '')
    const listed = rows.map(row => ({
      name: field(`title ${row}`),
      price: taken(typedPrice(field(`price ${row}`))),
      ...(field(`stock ${row}`) !== '' && { quantity: taken(typedUnits(field(`stock ${row}`))) }),
    }))
    const [problem] = await openWith(say('what you typed'), listed, hasOnlySamples.peek())
    if (problem !== undefined) throw new ShopRefusal('INVALID', problem)
  }

  return (
    <Form class="card" about="three products" onSend={open}>
      <h2>{say('Or type three')}</h2>
      <div class="three">
        <small>{say('Title')}</small>
        <small>{say('Price')}</small>
        <small>{say('Stock')}</small>
        {[1, 2, 3].flatMap(fieldsOf).map(field => (
          <input key={field.name} {...field} />
        ))}
      </div>
      <Button type="submit" class="main" label={hasOnlySamples.value ? say('Open the shop') : say('Put on sale')} />
    </Form>
  )
}

/** Puts products on sale, and optionally removes the demo products. Returns an error message for each rejected product. */
async function openWith(source: string, changes: readonly Change[], isWithoutSamples: boolean): Promise<string[]> {
  // A new product with the same name as a removed sample product must not inherit the sample's stock.
  const none = new Set(isWithoutSamples ? samples.peek().map(({ name }) => name) : [])
  const counts = await countsOf(changes.map(each => (none.has(each.name) ? { quantity: 0, ...each } : each)))
  const problems = await carryOut(source, changes)
  if (problems.length > 0) return problems

  await together(counts, saveCount)
  if (isWithoutSamples) await removeSamples(new Set(changes.map(({ name }) => name)))
  go(linkTo('start', 'open'))
  return []
}

function FileView({ file }: { file: Brought }) {
  const { fileName, told } = file
  const {
    products: listed,
    columns,
    unreadable,
    remarks,
    isPriceList,
    isForOtherShop,
  } = useMemo(() => read(file), [file])

  const [problems, setProblems] = useState<readonly string[]>([])
  const { run, isBusy, refusal } = useAction()
  const [isCounted, setCounted] = useState(false)
  const isNewShop = hasOnlySamples.value
  const [isWithoutSamples, setWithoutSamples] = useState(isNewShop)
  const shop = isNewShop && isWithoutSamples ? [] : [...products.value.values()]
  const { changes, counts } = planImport(listed, shop, { counted: !isForOtherShop, isPriceList })
  const saved = changes.length + (isCounted ? counts.length : 0)

  const start = () =>
    run(async () => {
      remembered.value = withTold(remembered.value, told)
      if (isCounted) await together(counts, saveCount)
      setProblems(await openWith(fileName, changes, isWithoutSamples))
    })

  const head = () => {
    if (listed.length === 0) return say('This file cannot be read yet.')
    if (changes.length + counts.length === 0) return say('There is nothing to change.')
    if (isNewShop) return say('{count} products in this file.', { count: changes.length })

    const known = changes.filter(({ name }) => products.value.has(name))
    const priced = known.filter(({ price }) => price !== undefined).length
    return `${say('{count} new products', { count: changes.length - known.length })}, ${say('{count} new prices.', { count: priced })}`
  }

  return (
    <>
      <Top
        head={`${head()} ${unreadable > 0 ? say('{count} rows cannot be read.', { count: unreadable }) : ''}`}
        why={say('Nothing has changed yet. This is what <b>{file}</b> would do.', { file: fileName })}
      >
        {saved > 0 && (
          <Button class="main" disabled={isBusy} onClick={start}>
            {isNewShop ? say('Open the shop') : say('Save {count} changes', { count: saved })}
          </Button>
        )}
        <Go to={linkTo('start')} label={say('Another file')} />
      </Top>
      <RefusalNote refusal={refusal} />
      {unreadable > 0 && (
        <p>
          {say(
            'These rows are left out. Correct them in the file, and drop it here again. Nothing is then done twice.',
          )}
        </p>
      )}
      {[...problems, ...remarks].map(problem => (
        <Banner key={problem} more={problem} />
      ))}
      <ColumnsTold columns={columns} file={file} />
      {changes.length > 0 && <Changes changes={changes} />}
      {counts.length > 0 && (
        <Choice
          checked={isCounted}
          onChange={() => setCounted(!isCounted)}
          label={say('Take the stock from the file, too: {count} products have another number there', {
            count: counts.length,
          })}
        />
      )}
      {samples.value.length > 0 && (
        <Choice
          checked={isWithoutSamples}
          onChange={() => setWithoutSamples(!isWithoutSamples)}
          label={say('Remove the {count} samples', { count: samples.value.length })}
        />
      )}
    </>
  )
}

function ColumnsTold({ columns, file }: { columns: readonly FileColumn[]; file: Brought }) {
  const tell = (heading: string, meaning: ColumnMeaning) => {
    brought.value = { ...file, told: new Map(file.told).set(heading, meaning) }
  }

  return (
    <div class="told">
      {columns.map(({ heading, meaning, example }) => (
        <label key={heading}>
          {heading}
          <select value={meaning} onChange={event => tell(heading, event.currentTarget.value as ColumnMeaning)}>
            {meaning === 'understood' && <option value={meaning}>{say('understood')}</option>}
            {Object.entries(columnMeanings).map(([each, field]) => (
              <option key={each} value={each}>
                {nameOfField(field)}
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
      <Lines
        class="differences"
        head={[say('Product'), say('Price now'), say('Then'), say('First stock')]}
        rows={sorted.slice(0, shown).map(change => {
          const { name, price, quantity } = change
          const before = all.get(name)
          const jump = Math.round(jumpOf(change) * 100)
          return [
            <Titled product={{ name, title: change.title ?? before?.title }} />,
            before ? plain(before.price) : say('new'),
            `${jump === 0 ? '' : `${signed(jump)}%, `}${price === undefined ? '' : plain(price)}`,
            quantity === undefined ? '' : count(quantity),
          ]
        })}
      />
      {sorted.length > shown && (
        <Button onClick={() => setShown(sorted.length)} label={say('Show all {count}', { count: sorted.length })} />
      )}
    </>
  )
}

/** Sends product changes in batches that are safe to retry. Returns messages about the changes that the shop refused. */
async function carryOut(source: string, changes: readonly Change[]): Promise<string[]> {
  const problems: string[] = []
  for (let from = 0; from < changes.length; from += togetherMax) {
    const part = changes.slice(from, from + togetherMax)
    const rows = { first: count(from + 1), last: count(from + part.length), source }
    const what = say('Rows {first} to {last} of {source}', rows)
    const { data } = await send<{ data: { name: string; error?: Error }[] }>(what, 'PUT', '/products', part)

    for (const { name, error } of data) {
      if (error !== undefined) problems.push(`${name}: ${error.message}.`)
    }
  }

  return problems
}
