import type { Product } from '@bazaar/contract'
import { dayOf } from '@bazaar/contract/days'
import { daysLeft, lookedBackDays, productSheet } from '@bazaar/products'
import { useEffect, useState } from 'preact/hooks'
import { call } from '../api.ts'
import { dayMs, now } from '../clock.ts'
import { byName, followShelves, products, zone } from '../live.ts'
import { send } from '../outbox.ts'
import { linkTo, newItem, route } from '../route.ts'
import { say } from '../say.ts'
import { Button, Go, Search, Top, useFirst, WorkTable } from '../ui/parts.tsx'
import { useRead } from '../ui/requests.ts'
import { enter, Work } from '../ui/work.tsx'
import { count, decimalMark, download, plain } from '../words.ts'
import { CountView, DifferencesView } from './count-view.tsx'
import { Edit, forgetSaid, pathOf, readOffSale, SaidOf } from './edits.tsx'
import { searchWords, Titled, useFound } from './find.tsx'
import { NewProduct, ProductPanel } from './product-panel.tsx'

/** A product's expected sell-out date is shown only if it is within this many days. */
const toldDays = 10

export function ProductsView() {
  const { at } = route.value
  if (at === 'count') return <CountView />
  if (at === 'differences') return <DifferencesView />
  return <ProductList at={at} />
}

function ProductList({ at }: { at: string | null }) {
  useEffect(followShelves, [])
  useEffect(forgetSaid, [])
  const sold = useRead(readSold, []) ?? new Map()
  const [sought, setSought] = useState('')
  const [isOffSale, setOffSale] = useState(false)
  const onSale = products.value
  const offSale = byName(useRead(readOffSale, [onSale.size, isOffSale]) ?? [])
  const all = isOffSale ? offSale : onSale
  const found = useFound(all, sought)
  const [shown, more] = useFirst(found, sought)
  const open = at === null ? undefined : onSale.get(at)
  const days = (product: Product) => daysLeft(product, sold.get(product.name))
  const save = () => download('products.csv', productSheet(found, 'spreadsheet', decimalMark))
  const low = [...onSale.values()].filter(product => days(product) <= toldDays && product.quantity > 0).length
  const given = { count: onSale.size, low: count(low) }

  return (
    <>
      <Top
        head={
          low === 0
            ? say('{count} products, none nearly sold out.', given)
            : say('{count} products, {low} nearly sold out.', given)
        }
        why={say('Type a price or a number in its row. It is saved when you leave the field.')}
      >
        <Go to={linkTo('products', 'count')} label={say('Count')} />
        <Go to={linkTo('start')} label={say('Bring a file')} />
        <Button onClick={save}>
          {found.length === all.size ? say('Save as a file') : say('Save these {count}', { count: found.length })}
        </Button>
        <Button onClick={() => enter(newItem)} label={say('New product')} />
      </Top>
      <Work
        label={say('Product')}
        panel={at === newItem ? <NewProduct /> : open && <ProductPanel key={at} product={open} />}
      >
        <Search {...searchWords} onText={setSought}>
          {(offSale.size > 0 || isOffSale) && (
            <Button class="bare" aria-pressed={isOffSale} onClick={() => setOffSale(!isOffSale)}>
              {say('Off sale {count}', { count: offSale.size })}
            </Button>
          )}
        </Search>
        <WorkTable
          class="typed"
          columns={[
            [say('Product')],
            [say('Price'), 128, 'num'],
            [say('On the shelf'), 112, 'num'],
            [say('To sell'), 84, 'num'],
            ['', 280],
          ]}
        >
          <tbody>
            {shown.map(product => (
              <Row key={product.name} product={product} days={days(product)} />
            ))}
          </tbody>
        </WorkTable>
        <p class="note" role="status">
          {found.length === 0 &&
            (sought === '' ? say('There is none.') : say('No product has all of this: {sought}', { sought }))}
        </p>
        {more}
      </Work>
    </>
  )
}

function Row({ product, days }: { product: Product; days: number }) {
  const { name, title = name, price, quantity, onShelf = quantity } = product
  const isOffSale = !products.value.has(name)
  const soon = days <= toldDays ? say('Sells out in about {count} days', { count: Math.max(1, days) }) : ''
  const putBack = () => send(say('{product} put back on sale', { product: title }), 'PUT', pathOf(name), { price })

  return (
    <tr class={!isOffSale && name === route.value.at ? 'open' : ''}>
      <td>
        <Titled product={product} isLink={!isOffSale} />
      </td>
      <td class="num field" data-of={isOffSale ? undefined : say('Price')}>
        {isOffSale ? plain(price) : <Edit product={product} field="price" />}
      </td>
      <td class="num field" data-of={isOffSale ? undefined : say('On the shelf')}>
        {isOffSale ? onShelf : <Edit product={product} field="onShelf" />}
      </td>
      <td class="num free">{count(quantity)}</td>
      <td class="says">
        {isOffSale ? (
          <Button
            onClick={putBack}
            aria-label={say('Put {product} back on sale', { product: title })}
            label={say('Put back on sale')}
          />
        ) : (
          <SaidOf name={name} fields={['price', 'onShelf']}>
            {quantity === 0 ? say('Sold out') : soon}
          </SaidOf>
        )}
      </td>
    </tr>
  )
}

async function readSold(): Promise<ReadonlyMap<string, number>> {
  const from = dayOf(now.peek() - lookedBackDays * dayMs, zone.peek())
  const path = `/sales?from=${from}&to=${dayOf(now.peek(), zone.peek())}`
  const { data } = await call<{ data: { name: string; sold: number }[] }>(path)
  return new Map(data.map(({ name, sold }) => [name, sold]))
}
