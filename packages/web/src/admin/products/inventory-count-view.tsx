import type { Product, ProductChange } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { apiGet, catchApiError, forEachConcurrently, type PaginatedResponse } from '../../shared/api.ts'
import { serverNow } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { persistedSignal, safeLocalStorage, setMapEntry } from '../../shared/storage.ts'
import {
  Banner,
  Button,
  DataTable,
  Input,
  Link,
  PageHeader,
  SearchBar,
  SummaryTable,
  useShowMore,
} from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatInteger, formatPlainAmount, formatSignedInteger } from '../format.ts'
import { hasPendingRequest, settledListeners } from '../outbox.ts'
import { buildHref, navigate } from '../router.ts'
import { getProductTitle, pollOnHandStock, products } from '../shop-state.ts'
import { useBarcodeScanner } from '../ui/barcode-scanner.ts'
import { getErrorMessages } from '../ui/form.tsx'
import { focusNextRow, getProductPath, parseQuantityInput, saveStockCount } from './inline-edit.tsx'
import { ProductTitle, productSearchProps, useProductSearch } from './product-search.tsx'

interface Count {
  text: string
  /** How many units the shop expected at the moment of the count. Units that are sold later do not count as missing. */
  seen: number
  /** The time at which `seen` was valid. Used to find stocktakes of this product that others have saved since. */
  since: string
}

/** The counts that are not saved yet, by product */
const counted = persistedSignal<ReadonlyMap<string, Count>>('counted', new Map(), safeLocalStorage)

/** Removes a stocktake figure from browser storage once the server has saved it, even if the page was reloaded in between. */
settledListeners.push(({ path, body }, answer) => {
  const name = [...counted.peek().keys()].find(name => path === `${getProductPath(name)}/stock`)
  if (answer !== null && name !== undefined && 'counted' in (body as object)) note(name, null)
})

/** How many more units were counted than expected; below 0 if units are missing, and null if the text is no whole number */
function differenceOf({ text, seen }: Count): number | null {
  const typed = parseQuantityInput(text)
  return typeof typed === 'number' && typed >= 0 ? typed - seen : null
}

const note = (name: string, next: Count | null): void => setMapEntry(counted, name, next)

/** How many units stocktakes have added to this product's stock after the time `since`; negative if they removed units */
async function countedSince(name: string, since: string): Promise<number> {
  let sum = 0
  for (let before = ''; ; ) {
    const { data, next } = await apiGet<PaginatedResponse<ProductChange>>(`${getProductPath(name)}/history${before}`)
    const later = data.filter(({ at }) => (at ?? '') > since)
    for (const { what, change } of later) {
      if (what === 'counted') sum += change
    }

    if (next === null || later.length < data.length) return sum
    before = `?before=${next}`
  }
}

/** The stocktaking view. It hides the expected number until a count is typed, so that the user cannot just copy it. */
export function InventoryCountView() {
  useEffect(pollOnHandStock, [])
  const [sought, setSought] = useState('')
  const [shown, more] = useShowMore(useProductSearch(products.value, sought))
  const [wanted, setWanted] = useState<string | null>(null)
  useBarcodeScanner((name, code) => {
    setSought(name ?? code)
    setWanted(name ?? null)
  })
  useEffect(() => {
    if (wanted !== null) document.querySelector<HTMLInputElement>(`[data-key="${CSS.escape(wanted)}"]`)?.select()
    setWanted(null)
  }, [wanted])

  return (
    <>
      <PageHeader
        head={t('Count what lies on the shelf.')}
        why={t('Everything that lies there counts, also what is sold and not yet packed. The shop goes on selling.')}
      >
        <Link
          class="link main"
          to={buildHref('products', 'differences')}
          label={t('Finish, {count} counted', { count: counted.value.size })}
        />
        <Link to={buildHref('products')} label={t('Later')} />
      </PageHeader>
      <SearchBar key={wanted} {...productSearchProps} defaultValue={sought} onValueChange={setSought} />
      <DataTable class="typed counting" columns={[[t('Product')], [t('Counted'), 112, 'num'], ['', 280]]}>
        <tbody>
          {shown.map(product => (
            <Row key={product.name} product={product} />
          ))}
        </tbody>
      </DataTable>
      {more}
    </>
  )
}

function Row({ product }: { product: Product }) {
  const { name, quantity, onShelf = quantity } = product
  const known = counted.value.get(name)
  const [isTyping, setTyping] = useState(false)

  /** Stores the entered stock quantity on every keystroke, because a phone may reload the page at any time. */
  const type = (text: string) => {
    setTyping(true)
    note(name, text === '' ? null : { text, seen: onShelf, since: new Date(serverNow.peek()).toISOString() })
  }

  const leave = async () => {
    setTyping(false)
    if (!isTyping || known === undefined) return

    const { text } = known
    // Asks the shop for the exact stock, because this page hears of a sale up to a second later.
    const [{ data }, { data: changes }] = await Promise.all([
      apiGet<{ data: Product }>(getProductPath(name)),
      apiGet<{ data: ProductChange[] }>(`${getProductPath(name)}/history?limit=1`),
    ])
    const exact = { text, seen: data.onShelf ?? data.quantity, since: changes[0]?.at ?? '' }
    if (counted.peek().get(name)?.text === text) note(name, exact)
  }

  return (
    <tr>
      <td>
        <ProductTitle product={product} />
      </td>
      <td class="num field">
        <Input
          inputMode="numeric"
          aria-label={t('Count of {product}', { product: product.title ?? name })}
          data-field="counted"
          data-key={name}
          value={known?.text ?? ''}
          onValueChange={type}
          onBlur={leave}
          onKeyDown={event => event.key === 'Enter' && focusNextRow(event.currentTarget)}
        />
      </td>
      <td class="says" role="status">
        {known && !isTyping && <Told counted={known} />}
      </td>
    </tr>
  )
}

function Told({ counted }: { counted: Count }) {
  const difference = differenceOf(counted)
  const typed = parseQuantityInput(counted.text)
  if (difference === null) return <b>{typeof typed === 'string' ? typed : t('Type a whole number.')}</b>

  const expected = t('{units} expected', { units: formatInteger(counted.seen) })
  const units = formatInteger(Math.abs(difference))
  if (difference === 0) return <span class="safe">{expected}</span>

  return [<b>{difference < 0 ? t('{units} missing', { units }) : t('{units} too many', { units })}</b>, `, ${expected}`]
}

export function DiscrepanciesView() {
  const [problems, setProblems] = useState<readonly string[]>([])
  const { run, isBusy } = useAction()
  const readable = [...counted.value].flatMap(([name, each]) => {
    const difference = differenceOf(each)
    return difference === null ? [] : { ...each, name, difference }
  })
  const wrong = readable.filter(({ difference }) => difference !== 0)

  const save = async () => {
    const refused: string[] = []
    await forEachConcurrently(readable, async ({ name, seen, since, difference }) => {
      if (difference === 0) return note(name, null)

      const send = async () =>
        saveStockCount({ name, counted: seen + difference, seen: seen + (await countedSince(name, since)) })
      const refusal = await catchApiError(send)
      if (refusal?.reason === 'PRODUCT_NOT_FOUND') note(name, null)
      if (refusal !== null) refused.push(`${getProductTitle(name)}: ${getErrorMessages(refusal).join(' ')}`)
    })

    setProblems(refused)
    if (refused.length === 0) navigate(buildHref('products'))
  }

  return (
    <>
      <PageHeader
        head={`${t('{count} products counted', { count: readable.length })}, ${wrong.length === 0 ? t('none differs.') : t('{count} differ.', { count: wrong.length })}`}
        why={t('Nothing has changed yet. What you did not count stays as it is.')}
      >
        <Button
          class="main"
          disabled={isBusy || hasPendingRequest('/products') || readable.length === 0}
          onClick={() => run(save)}
          label={t('Save {count} counts', { count: readable.length })}
        />
        <Link to={buildHref('products', 'count')} label={t('Go on counting')} />
      </PageHeader>
      {problems.map(problem => (
        <Banner key={problem} isAlert head={t('Not saved.')} more={problem} />
      ))}
      {wrong.length > 0 && (
        <SummaryTable
          class="differences"
          headers={[t('Product'), t('Expected'), t('Counted'), t('Difference'), t('At its price')]}
          rows={wrong.map(({ name, seen, difference }) => {
            const product = products.value.get(name) ?? { name, price: 0 }
            const worth = formatPlainAmount(difference * product.price)
            return [
              <ProductTitle product={product} />,
              formatInteger(seen),
              formatInteger(seen + difference),
              <b>{formatSignedInteger(difference)}</b>,
              worth,
            ]
          })}
        />
      )}
    </>
  )
}
