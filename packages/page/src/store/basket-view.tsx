import { say } from '../say.ts'
import { Button, Go } from '../ui/parts.tsx'
import {
  available,
  basketLines,
  basketSum,
  deliver,
  order,
  orderStep,
  shortLines,
  trouble,
  want,
  way,
} from './basket.ts'
import { cards, inMoney, nameOf, type Piece, storeFacts } from './goods.ts'
import { BoughtPiece, Steps, SumLine } from './parts.tsx'

export function BasketView() {
  const lines = basketLines.value
  const short = shortLines.value
  const { delivery = [], hasVAT = true, payMinutes = 15 } = storeFacts.value ?? {}
  if (lines.length === 0) return <h1>{say('Your basket is empty.')}</h1>

  const send = (event: Event) => {
    event.preventDefault()
    void order()
  }

  const goOn = () => want(Object.fromEntries(short.map(({ piece, quantity }) => [piece.name, quantity])))
  const sum = inMoney(basketSum.value)
  const words = {
    none: say('Order and pay {sum}', { sum }),
    asking: say('One moment…'),
    waiting: say('It is your turn soon…'),
  }

  return (
    <form onSubmit={send}>
      <h1>{say('Your basket')}</h1>
      <div role="alert">
        {short.length > 0 && (
          <p class="tell">
            {short.map(({ piece, quantity: count }) => (
              <b key={piece.name}>
                {count > 0
                  ? say('Only {count} of “{title}” are left.', { count, title: nameOf(piece) })
                  : say('The last “{title}” has just been sold.', { title: nameOf(piece) })}{' '}
              </b>
            ))}
            {say('You have not paid anything.')}
          </p>
        )}
        {trouble.value && <p class="tell">{trouble.value}</p>}
      </div>
      <ul class="pieces">
        {lines.map(({ piece, quantity }) => (
          <BoughtPiece
            key={piece.name}
            path={piece.picture}
            title={nameOf(piece)}
            sum={quantity > 0 ? inMoney(quantity * piece.price) : say('Sold out')}
          >
            {quantity > 0 ? <Steps piece={piece} /> : <Instead of={piece} />}
          </BoughtPiece>
        ))}
      </ul>
      <fieldset class="ways" aria-label={say('Delivery')}>
        {delivery.map(each => (
          <label key={each.title}>
            <input type="radio" name="way" checked={each === way.value} onChange={() => deliver(each)} />
            <span>
              {each.title}
              <small>{each.text}</small>
            </span>
            <span>{each.price > 0 ? inMoney(each.price) : say('free')}</span>
          </label>
        ))}
      </fieldset>
      <SumLine what={hasVAT ? say('Total, with VAT') : say('Total')} sum={basketSum.value} isTotal />
      <p class="small quiet">
        {say(
          'When you go on, these pieces are yours for {count} minutes. You pay at Stripe, with a card or what else it offers.',
          { count: payMinutes },
        )}
      </p>
      <div class="bar">
        <Go to="#all" label={say('Back')} />
        {short.length > 0 ? (
          // The `key` stops Preact from reusing this button as the submit button below, which would submit the form mid-click.
          <Button key="go on" class="main" onClick={goOn} label={say('Go on with the rest, {sum}', { sum })} />
        ) : (
          <Button
            key="order"
            class="main"
            type="submit"
            disabled={orderStep.value !== 'none'}
            label={words[orderStep.value]}
          />
        )}
      </div>
    </form>
  )
}

/** Offers another size of a product that is sold out. */
function Instead({ of: gone }: { of: Piece }) {
  const { sizes = [] } = cards.value.find(({ sizes }) => sizes.some(({ piece }) => piece.name === gone.name)) ?? {}
  const at = sizes.findIndex(({ piece }) => piece.name === gone.name)

  // The next larger size, or else the next smaller one.
  const next = [...sizes.slice(at + 1), ...sizes.slice(0, at).reverse()].find(({ piece }) => available(piece) > 0)
  if (next === undefined) return null

  const { size, piece } = next
  return (
    <Button onClick={() => want({ [gone.name]: 0, [piece.name]: 1 })} label={say('Take {size} instead', { size })} />
  )
}
