import type { Product, ProductChange } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { call, type Part, refusalOf, together } from '../api.ts'
import { now } from '../clock.ts'
import { followShelves, products, titleOf } from '../live.ts'
import { isAsking, whenKnown } from '../outbox.ts'
import { go, linkTo } from '../route.ts'
import { say } from '../say.ts'
import { keptSignal, ofBrowser, setIn } from '../storage.ts'
import { reasonsOf } from '../ui/form.tsx'
import { Banner, Button, Go, Input, Lines, Search, Top, useFirst, WorkTable } from '../ui/parts.tsx'
import { useAction } from '../ui/requests.ts'
import { useScanner } from '../ui/scanner.ts'
import { count, plain, signed } from '../words.ts'
import { goOn, pathOf, saveCount, typedUnits } from './edits.tsx'
import { searchWords, Titled, useFound } from './find.tsx'

interface Count {
  text: string
  /** How many units the shop expected at the moment of the count. Units that are sold later do not count as missing. */
  seen: number
  /** The time at which `seen` was valid. Used to find stocktakes of this product that others have saved since. */
  since: string
}

/** The counts that are not saved yet, by product */
const counted = keptSignal<ReadonlyMap<string, Count>>('counted', new Map(), ofBrowser)

/** Removes a stocktake figure from browser storage once the server has saved it, even if the page was reloaded in between. */
whenKnown.push(({ path, body }, answer) => {
  const name = [...counted.peek().keys()].find(name => path === `${pathOf(name)}/stock`)
  if (answer !== null && name !== undefined && 'counted' in (body as object)) note(name, null)
})

/** How many more units were counted than expected; below 0 if units are missing, and null if the text is no whole number */
function differenceOf({ text, seen }: Count): number | null {
  const typed = typedUnits(text)
  return typeof typed === 'number' && typed >= 0 ? typed - seen : null
}

const note = (name: string, next: Count | null): void => setIn(counted, name, next)

/** How many units stocktakes have added to this product's stock after the time `since`; negative if they removed units */
async function countedSince(name: string, since: string): Promise<number> {
  let sum = 0
  for (let before = ''; ; ) {
    const { data, next } = await call<Part<ProductChange>>(`${pathOf(name)}/history${before}`)
    const later = data.filter(({ at }) => (at ?? '') > since)
    for (const { what, change } of later) {
      if (what === 'counted') sum += change
    }

    if (next === null || later.length < data.length) return sum
    before = `?before=${next}`
  }
}

/** The stocktaking view. It hides the expected number until a count is typed, so that the user cannot just copy it. */
export function CountView() {
  useEffect(followShelves, [])
  const [sought, setSought] = useState('')
  const [shown, more] = useFirst(useFound(products.value, sought))
  const [wanted, setWanted] = useState<string | null>(null)
  useScanner((name, code) => {
    setSought(name ?? code)
    setWanted(name ?? null)
  })
  useEffect(() => {
    if (wanted !== null) document.querySelector<HTMLInputElement>(`[data-key="${CSS.escape(wanted)}"]`)?.select()
    setWanted(null)
  }, [wanted])

  return (
    <>
      <Top
        head={say('Count what lies on the shelf.')}
        why={say('Everything that lies there counts, also what is sold and not yet packed. The shop goes on selling.')}
      >
        <Go
          class="link main"
          to={linkTo('products', 'differences')}
          label={say('Finish, {count} counted', { count: counted.value.size })}
        />
        <Go to={linkTo('products')} label={say('Later')} />
      </Top>
      <Search key={wanted} {...searchWords} defaultValue={sought} onText={setSought} />
      <WorkTable class="typed counting" columns={[[say('Product')], [say('Counted'), 112, 'num'], ['', 280]]}>
        <tbody>
          {shown.map(product => (
            <Row key={product.name} product={product} />
          ))}
        </tbody>
      </WorkTable>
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
    note(name, text === '' ? null : { text, seen: onShelf, since: new Date(now.peek()).toISOString() })
  }

  const leave = async () => {
    setTyping(false)
    if (!isTyping || known === undefined) return

    const { text } = known
    // Asks the shop for the exact stock, because this page hears of a sale up to a second later.
    const [{ data }, { data: changes }] = await Promise.all([
      call<{ data: Product }>(pathOf(name)),
      call<{ data: ProductChange[] }>(`${pathOf(name)}/history?limit=1`),
    ])
    const exact = { text, seen: data.onShelf ?? data.quantity, since: changes[0]?.at ?? '' }
    if (counted.peek().get(name)?.text === text) note(name, exact)
  }

  return (
    <tr>
      <td>
        <Titled product={product} />
      </td>
      <td class="num field">
        <Input
          inputMode="numeric"
          aria-label={say('Count of {product}', { product: product.title ?? name })}
          data-field="counted"
          data-key={name}
          value={known?.text ?? ''}
          onText={type}
          onBlur={leave}
          onKeyDown={event => event.key === 'Enter' && goOn(event.currentTarget)}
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
  const typed = typedUnits(counted.text)
  if (difference === null) return <b>{typeof typed === 'string' ? typed : say('Type a whole number.')}</b>

  const expected = say('{units} expected', { units: count(counted.seen) })
  const units = count(Math.abs(difference))
  if (difference === 0) return <span class="safe">{expected}</span>

  return [
    <b>{difference < 0 ? say('{units} missing', { units }) : say('{units} too many', { units })}</b>,
    `, ${expected}`,
  ]
}

export function DifferencesView() {
  const [problems, setProblems] = useState<readonly string[]>([])
  const { run, isBusy } = useAction()
  const readable = [...counted.value].flatMap(([name, each]) => {
    const difference = differenceOf(each)
    return difference === null ? [] : { ...each, name, difference }
  })
  const wrong = readable.filter(({ difference }) => difference !== 0)

  const save = async () => {
    const refused: string[] = []
    await together(readable, async ({ name, seen, since, difference }) => {
      if (difference === 0) return note(name, null)

      const send = async () =>
        saveCount({ name, counted: seen + difference, seen: seen + (await countedSince(name, since)) })
      const refusal = await refusalOf(send)
      if (refusal?.reason === 'PRODUCT_NOT_FOUND') note(name, null)
      if (refusal !== null) refused.push(`${titleOf(name)}: ${reasonsOf(refusal).join(' ')}`)
    })

    setProblems(refused)
    if (refused.length === 0) go(linkTo('products'))
  }

  return (
    <>
      <Top
        head={`${say('{count} products counted', { count: readable.length })}, ${wrong.length === 0 ? say('none differs.') : say('{count} differ.', { count: wrong.length })}`}
        why={say('Nothing has changed yet. What you did not count stays as it is.')}
      >
        <Button
          class="main"
          disabled={isBusy || isAsking('/products') || readable.length === 0}
          onClick={() => run(save)}
          label={say('Save {count} counts', { count: readable.length })}
        />
        <Go to={linkTo('products', 'count')} label={say('Go on counting')} />
      </Top>
      {problems.map(problem => (
        <Banner key={problem} isAlert head={say('Not saved.')} more={problem} />
      ))}
      {wrong.length > 0 && (
        <Lines
          class="differences"
          head={[say('Product'), say('Expected'), say('Counted'), say('Difference'), say('At its price')]}
          rows={wrong.map(({ name, seen, difference }) => {
            const product = products.value.get(name) ?? { name, price: 0 }
            const worth = plain(difference * product.price)
            return [
              <Titled product={product} />,
              count(seen),
              count(seen + difference),
              <b>{signed(difference)}</b>,
              worth,
            ]
          })}
        />
      )}
    </>
  )
}
