import { useState } from 'preact/hooks'
import { dayMs, now } from '../clock.ts'
import { timeLeft } from '../counts.ts'
import { dateLanguage, say } from '../say.ts'
import { Button, Go } from '../ui/parts.tsx'
import { available, basketLines, goodsSum, want, wish } from './basket.ts'
import { type Card, cards, inMoney, type Piece, storeFacts, storeState } from './goods.ts'
import { Photo, Steps } from './parts.tsx'

/** With this many units or more, the page does not say how many are left. */
const manyUnits = 10

export function GoodsView() {
  const { name = '', text = '', hasVAT = true } = storeFacts.value ?? {}
  const state = storeState.value
  const count = basketLines.value.reduce((sum, { quantity }) => sum + quantity, 0)
  return (
    <>
      <div class="intro">
        <h1>{name}</h1>
        {state === 'soon' && <Opening at={new Date(storeFacts.value?.opens ?? '')} />}
        <p class="text">{text}</p>
        {state === 'closed' && <p class="tell">{say('The shop is closed right now.')}</p>}
        {state === 'down' && (
          <p class="tell">{say('The shop cannot take money right now. Here you see when it can.')}</p>
        )}
      </div>
      <ul class="goods">
        {cards.value.map(card => (
          <Item key={card.title} {...card} />
        ))}
      </ul>
      <p class="small quiet">
        {hasVAT ? say('All prices with VAT, plus delivery.') : say('Plus delivery. A small business charges no VAT.')}
      </p>
      {state !== 'soon' && count > 0 && (
        <aside class="bar" aria-label={say('Your basket')}>
          <span>{say('{count} pieces', { count })}</span>
          <b class="large">{inMoney(goodsSum.value)}</b>
          <Go class="link main" to="#basket" label={say('Check out')} />
        </aside>
      )}
    </>
  )
}

function Opening({ at }: { at: Date }) {
  const left = at.getTime() - now.value
  const time = at.toLocaleTimeString(dateLanguage, { timeStyle: 'short' })
  const date = at.toLocaleDateString(dateLanguage, { weekday: 'long', day: 'numeric', month: 'long' })
  const isToday = at.toDateString() === new Date(now.value).toDateString()

  return (
    <>
      <p class="clock" role="timer">
        {left > dayMs ? say('{count} days', { count: Math.floor(left / dayMs) }) : timeLeft(left)}
      </p>
      <p>
        {isToday ? say('Opens today at {time}.', { time }) : say('Opens on {date} at {time}.', { date, time })}{' '}
        {say('You need not load this page again.')}
      </p>
    </>
  )
}

function Item({ title, sizes }: Card) {
  const [chosen, choose] = useState('')
  const all = sizes.map(({ piece }) => piece)
  const piece = all.find(({ name }) => all.length === 1 || name === chosen)
  const lowest = Math.min(...all.map(({ price }) => price))
  const isRange = piece === undefined && all.some(({ price }) => price > lowest)
  const isOut = all.every(each => available(each) === 0)
  const text = (piece ?? all[0])?.text

  const add = (event: Event) => {
    event.preventDefault()
    if (piece !== undefined) want({ [piece.name]: 1 })
  }

  return (
    <li class={isOut ? 'out' : ''}>
      <Photo path={piece?.picture ?? all.find(({ picture }) => picture)?.picture} title={title} />
      <div class="line">
        <h2>{title}</h2>
        <span>{isRange ? say('from {price}', { price: inMoney(lowest) }) : inMoney(piece?.price ?? lowest)}</span>
      </div>
      {text && <p class="text small quiet">{text}</p>}
      <form onSubmit={add}>
        {all.length > 1 && (
          <fieldset class="sizes" aria-label={title}>
            {sizes.map(({ size, piece }) => (
              <label key={piece.name}>
                <input
                  type="radio"
                  name="size"
                  required
                  disabled={available(piece) === 0}
                  onChange={() => choose(piece.name)}
                />
                <span>{size}</span>
              </label>
            ))}
          </fieldset>
        )}
        {storeState.value !== 'open' || isOut ? null : piece !== undefined && wish.value.units[piece.name] ? (
          <Steps piece={piece} />
        ) : (
          <Button type="submit" aria-label={say('Add {title}', { title })} label={say('Add')} />
        )}
        <Left pieces={piece === undefined ? all : [piece]} />
        {sizes.map(({ size, piece }) => (
          <SoldOut key={size} size={size} piece={piece} />
        ))}
      </form>
    </li>
  )
}

function Left({ pieces }: { pieces: readonly Piece[] }) {
  const count = pieces.reduce((sum, piece) => sum + available(piece), 0)
  if (count === 0) return null
  if (storeState.value === 'soon') return <small>{say('{count} pieces', { count })}</small>
  return count < manyUnits ? <small class="safe">{say('{count} left', { count })}</small> : null
}

/** The "Sold out" notice for a product or one of its sizes. Mentions units in unpaid baskets, which may become available. */
function SoldOut({ size, piece }: { size: string; piece: Piece }) {
  const { inBaskets: count } = piece
  if (available(piece) > 0 || (size !== '' && count === 0)) return null
  return (
    <p class="small quiet">
      <b>{size === '' ? say('Sold out.') : say('{size} is sold out.', { size })}</b>{' '}
      {count > 0 && say('{count} are in baskets that are not paid yet. If they come back, you see it here.', { count })}
    </p>
  )
}
