import type { Product } from '@bazaar/contract'
import { parseAmount } from '@bazaar/products'
import { signal } from '@preact/signals'
import { ApiRequestError, apiGetAll, catchApiError, requestOnce } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { persistedSignal, setMapEntry } from '../../shared/storage.ts'
import { Button, Input, type InputProps, TextField } from '../../shared/ui/components.tsx'
import { decimalSeparator, formatInteger, formatPlainAmount, getShopDecimals } from '../format.ts'
import { sendMutation } from '../outbox.ts'
import { applyProductChanges, getProductTitle, indexByName, products, shopInfo } from '../shop-state.ts'
import { getErrorMessages } from '../ui/form.tsx'
import { findProductByCode } from './product-search.tsx'

const labels = {
  price: t('Price'),
  onShelf: t('Number on the shelf'),
  title: t('Title'),
  perCustomer: t('Limit per customer'),
}

type FieldName = keyof typeof labels

/** Parses the text typed into a field. @throws ApiRequestError if the text is unclear */
function valueIn(text: string, field: FieldName): string | number | null {
  if (field === 'title') return text
  if (field === 'perCustomer' && text === '') return null
  return requireValidNumber(field === 'price' ? parsePriceInput(text) : parseQuantityInput(text))
}

function tellBefore(before: string, field: FieldName): string {
  if (field === 'price') return t('Price was {before}.', { before })
  if (field === 'onShelf') return t('There were {before}.', { before })
  if (field === 'title') return t('Title was {before}.', { before })
  return before === '' ? t('There was no limit.') : t('Limit was {before}.', { before })
}

/** A typed text that is not saved yet, and the value of the field when the typing began */
type Draft = { text: string; seen: string }

/** The outcome of the last change of a field, which is shown beside it */
interface Said {
  text: string
  /** Undoes the change. Present only if the field was saved. */
  onUndo?: () => void
  /** Buttons to offer if the edit was not saved, such as "Forget it". Maps each label to its click handler. */
  choices?: Record<string, () => void>
}

// These three collections are keyed by field and product name, such as `price Kite`.
const drafts = persistedSignal<ReadonlyMap<string, Draft>>('drafts', new Map())
const saving = new Set<string>()
const said = signal<ReadonlyMap<string, Said>>(new Map())

export const getProductPath = (name: string): string => `/products/${encodeURIComponent(name)}`

/** Saves a stocktake. The stock changes by `counted` minus `seen`, where `seen` is the number that the shop expected. */
export function saveStockCount({
  name,
  ...body
}: {
  name: string
  counted: number
  seen: number
}): Promise<{ data: Product }> {
  const what = t('{units} {product} counted', { units: formatInteger(body.counted), product: getProductTitle(name) })
  return sendMutation(what, 'POST', `${getProductPath(name)}/stock`, body)
}

export const fetchInactiveProducts = (): Promise<Product[]> => apiGetAll('/products?offSale&limit=1000')

/** The stock corrections that bring existing products to the quantities in `wanted`. New products need none. */
export async function getStockCorrections(wanted: readonly { name: string; quantity?: number }[]) {
  const known = indexByName([...(await fetchInactiveProducts()), ...products.peek().values()])
  return wanted.flatMap(({ name, quantity: counted }) => {
    const product = known.get(name)
    const seen = product?.onShelf ?? product?.quantity
    return counted === undefined || seen === undefined || counted === seen ? [] : [{ name, counted, seen }]
  })
}

/** Clears the "Saved" notices beside the input fields. Error messages about unsaved edits stay. */
export function resetSaveStatuses(): void {
  said.value = new Map([...said.peek()].filter(([, { onUndo }]) => onUndo === undefined))
  // Offers to save or discard each text that was still unsaved when the page was reloaded.
  for (const [key, { text }] of drafts.peek()) {
    if (!saving.has(key) && !said.peek().has(key)) {
      letChoose(key, t('Not saved yet.'), text, t('Forget it'), () => save(key))
    }
  }
}

/** Shows a message with two buttons: one saves the typed `value`, and the other (labelled `drop`) discards it. */
function letChoose(key: string, text: string, value: string, drop: string, onSave: () => void): void {
  const make = t('Make it {value}', { value })
  tell(key, { text, choices: { [make]: onSave, [drop]: () => forget(key) } })
}

function tell(key: string, what: Said): void {
  // Deletes the key first, so that the newest message moves to the end of the map.
  setMapEntry(said, key, null)
  setMapEntry(said, key, what)
}

function forget(key: string): void {
  setMapEntry(drafts, key, null)
  setMapEntry(said, key, null)
}

function shown(product: Partial<Product>, field: FieldName): string {
  if (field === 'price') return formatPlainAmount(product.price ?? 0)
  if (field === 'onShelf') return String(product.onShelf ?? product.quantity ?? 0)
  return String(product[field] ?? (field === 'title' ? product.name : ''))
}

/** Saves a typed text. If somebody else has changed the value meanwhile, the page asks which one is right. */
async function save(key: string, isSure = false): Promise<void> {
  const [field, name] = key.split(/ (.*)/s) as [FieldName, string]
  const typed = drafts.peek().get(key)
  if (typed === undefined || saving.has(key)) return

  saving.add(key)
  const { seen } = typed
  const refusal = await catchApiError(async () => {
    const value = valueIn(typed.text.trim(), field)
    const wanted = shown({ name, [field]: value ?? undefined }, field)
    if (wanted === seen) return forget(key)

    const now = shown(await productNow(name), field)
    if (!isSure && field !== 'onShelf' && now !== seen && now !== wanted) {
      const text = t('Not saved. Somebody else made it {value}.', { value: now })
      return letChoose(key, text, wanted, t('Keep {value}', { value: now }), () => save(key, true))
    }

    const { data } = await (field === 'onShelf'
      ? saveStockCount({ name, counted: Number(value), seen: Number(seen) })
      : sendMutation<{ data: Product }>(labelOf(field, name), 'PUT', getProductPath(name), { [field]: value }))
    applyProductChanges([data])

    const since = drafts.peek().get(key)
    setMapEntry(drafts, key, since === undefined || since === typed ? null : { text: since.text, seen: wanted })
    const before = isSure ? now : seen

    const onUndo = () => {
      setMapEntry(drafts, key, { text: before, seen: wanted })
      void save(key)
    }

    tell(key, { text: tellBefore(before, field), onUndo })
  })

  saving.delete(key)
  if (refusal !== null) tell(key, { text: `${t('Not saved.')} ${getErrorMessages(refusal).join(' ')}` })

  // If the user went on typing during the request and has left the field, his new text is saved, too.
  const next = drafts.peek().get(key)
  if (next !== undefined && next !== typed && document.activeElement?.getAttribute('data-key') !== key) await save(key)
}

const labelOf = (field: FieldName, name: string): string =>
  t('{label} of {product}', { label: labels[field], product: getProductTitle(name) })

/** Reads a product from the shop, because this page hears of changes up to a second later. */
async function productNow(name: string): Promise<Partial<Product>> {
  const answer = await requestOnce<{ data: Product }>('GET', getProductPath(name))
  return answer instanceof ApiRequestError ? (products.peek().get(name) ?? {}) : answer.data
}

/** A field that is saved when the user leaves it. Enter goes to the same field of the next row, Escape undoes the typing. */
export function InlineEditField({ product, field }: { product: Product; field: FieldName }) {
  const key = `${field} ${product.name}`
  const usual = shown(product, field)
  const input: InputProps & { 'data-field': string; 'data-key': string } = {
    inputMode: field === 'title' ? 'text' : 'decimal',
    maxLength: 255,
    'data-field': field,
    'data-key': key,
    value: drafts.value.get(key)?.text ?? usual,
    onValueChange: text => setMapEntry(drafts, key, { text, seen: drafts.peek().get(key)?.seen ?? usual }),
    onBlur: () => save(key),
    onKeyDown: event => {
      if (event.key === 'Escape' && drafts.peek().has(key)) {
        event.stopPropagation()
        forget(key)
      }

      if (event.key === 'Enter') focusNextRow(event.currentTarget)
    },
  }

  const isInRow = field === 'price' || field === 'onShelf'
  if (isInRow) return <Input aria-label={labelOf(field, product.name)} {...input} />
  return <TextField label={labels[field]} class={field === 'title' ? 'all' : undefined} {...input} />
}

export function focusNextRow(input: HTMLInputElement): void {
  const all = [...document.querySelectorAll<HTMLInputElement>(`tbody input[data-field="${input.dataset.field}"]`)]
  const next = all[all.indexOf(input) + 1]
  if (next === undefined) input.blur()
  else next.select()
}

/** Shows the result of the last attempt to save any of these product fields. A failure takes priority over "Saved". */
export function SaveStatus({
  name,
  fields,
  children,
}: {
  name: string
  fields: readonly FieldName[]
  children?: string
}) {
  const all = [...said.value]
    .filter(([key]) => fields.some(field => key === `${field} ${name}`))
    .map(([, what]) => what)
  const last = all.findLast(({ onUndo }) => onUndo === undefined) ?? all.at(-1)
  if (last === undefined) return children

  const { text, onUndo, choices = {} } = last
  return (
    <span role="status">
      {onUndo && <span class="safe">{t('Saved.')}</span>} {text}{' '}
      {onUndo && (
        <Button
          class="bare"
          aria-label={t('Undo for {product}', { product: name })}
          onClick={onUndo}
          label={t('Undo')}
        />
      )}
      {Object.entries(choices).map(([label, choose]) => (
        <Button key={label} class="bare" onClick={choose} label={label} />
      ))}
    </span>
  )
}

/** A parsed number, or an error message if the typed text is unclear */
type Typed = number | string

/** Guards a number field against accidental scans: returns an error message if `text` looks like a barcode or SKU. */
function unlessCode(text: string, value: number, number: string): Typed {
  const name = text.length < 4 ? undefined : findProductByCode(text)
  if (name === undefined) {
    return /^\d{8,}$/.test(text)
      ? t('{text} looks like a barcode. Write {number} if you mean a number.', { text, number })
      : value
  }

  return t('{text} is the code of {product}. Write {number} if you mean a number.', {
    text,
    product: getProductTitle(name),
    number,
  })
}

export function parsePriceInput(text: string): Typed {
  // `readAmount` finds 1.234 ambiguous (it could be 1234). For currencies with three decimals, 1.2340 removes the doubt.
  const written = getShopDecimals() === 3 && text.at(-4) === decimalSeparator ? `${text}0` : text
  const amount = parseAmount(written, getShopDecimals() === 0 ? decimalSeparator : null)
  if (amount === null || (amount.value ?? 0) < 0) {
    return t('“{text}” is no price. Write {example}.', { text, example: formatPlainAmount(12.5) })
  }

  const { value, currency } = amount
  if (value === null) {
    const digits = Number(text.replaceAll(/\D/g, ''))
    return t('“{text}” can be read in two ways. Write {one} or {other}.', {
      text,
      one: digits,
      other: formatPlainAmount(digits / 1000),
    })
  }

  const code = shopInfo.value?.currency ?? ''
  const own = code === '' ? '' : (parseAmount(`1 ${code}`, null)?.currency ?? code)
  if (currency && own && currency !== own) {
    return t('This shop’s prices are in {own}, not in {currency}.', { own, currency })
  }
  if (Number(value.toFixed(getShopDecimals())) !== value) {
    return t('Prices have {decimals} decimals here.', { decimals: getShopDecimals() })
  }

  return unlessCode(text, value, formatPlainAmount(value))
}

export function parseQuantityInput(text: string): Typed {
  const signed = text.normalize('NFKC').replace(/^[−–]/, '-')
  const digits = signed.replaceAll(/[\s,.'’](?=\d{3}(\D|$))/g, '')
  return /^[+-]?\d{1,15}$/.test(digits)
    ? unlessCode(text, Number(digits), formatInteger(Number(digits)))
    : t('Type a whole number.')
}

export function requireValidNumber(typed: Typed): number {
  if (typeof typed === 'number') return typed
  throw new ApiRequestError('INVALID', typed)
}
