import type { Product } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { areProductsKnown, facts, hasOnlySamples, isLive, may, products } from '../live.ts'
import { useFound } from '../products/find.tsx'
import { linkTo } from '../route.ts'
import { say } from '../say.ts'
import { SignIn } from '../sign-in.tsx'
import { Button, Go, Search, Top, useFirst } from '../ui/parts.tsx'
import { useScanner } from '../ui/scanner.ts'
import { count, money } from '../words.ts'
import { basket, inBasket, news, put, readHolds } from './basket.ts'
import { BasketPanel } from './basket-panel.tsx'

/** Below this number of units the page says how many are left. */
const lowBelow = 10
const searchFrom = 20

export function ShopView() {
  const [sought, setSought] = useState('')
  useEffect(() => void (may('orders') && readHolds()), [may('orders')])
  useScanner((name, code) => {
    if (name !== undefined) return put(name, inBasket(name) + 1)
    news.value = { head: say('No product has the code {code}.', { code }), why: '' }
  })

  const all = [...products.value.values()]
  const [shown, more] = useFirst(useFound(products.value, sought))
  const mayBuy = may('orders') || facts.value?.ordersNeedToken === false
  const units = [...basket.value.values()].reduce((sum, quantity) => sum + quantity, 0)
  const state = isLive.value
    ? say('Stock is live.')
    : say('The shop does not answer; this is how it was. The page goes on by itself.')

  return (
    <>
      <Top isNews head={news.value?.head ?? headline(all)} why={news.value?.why ?? state}>
        {hasOnlySamples.value && may('stock') && <Go to={linkTo('start')} label={say('Bring your products')} />}
      </Top>
      <div class="split">
        <div>
          {all.length >= searchFrom && <Search label={say('Find a product')} onText={setSought} />}
          <ul class="goods">
            {shown.map(product => (
              <Row key={product.name} product={product} mayBuy={mayBuy} />
            ))}
          </ul>
          {more}
          {units > 0 && (
            <Button class="bar main" onClick={showBasket} label={say('Basket, {count} units', { count: units })} />
          )}
        </div>
        <aside aria-label={say('Basket')}>
          {mayBuy ? <BasketPanel /> : <SignIn what={say('Orders need the shop’s token.')} />}
        </aside>
      </div>
    </>
  )
}

const showBasket = (): void => document.querySelector('#basket')?.scrollIntoView()

function Row({ product, mayBuy }: { product: Product; mayBuy: boolean }) {
  const { name, title = name, price, quantity } = product
  const state = quantity === 0 ? 'out' : quantity < lowBelow ? 'few' : ''
  return (
    <li class={state}>
      <h2>
        {title} {inBasket(name) > 0 && <small>{say('{units} in basket', { units: count(inBasket(name)) })}</small>}
      </h2>
      <span class="num price">{money(price)}</span>
      <span class="num stock">
        <b>{count(quantity)}</b> <span>{quantity < lowBelow ? say('left') : say('in stock')}</span>
      </span>
      <span class="num act">
        {mayBuy && quantity > 0 && (
          <Button
            aria-label={say('Add {product}', { product: title })}
            onClick={() => put(name, inBasket(name) + 1)}
            label="+"
          />
        )}
      </span>
    </li>
  )
}

function headline(all: readonly Product[]): string {
  const out = all.filter(({ quantity }) => quantity === 0).length
  if (!areProductsKnown.value) return say('Nobody can say yet what is on sale.')
  if (all.length === 0) return say('Nothing is on sale yet.')
  const given = { count: all.length, out: count(out) }

  return out === 0 ? say('{count} products, all in stock.', given) : say('{count} products, {out} out of stock.', given)
}
