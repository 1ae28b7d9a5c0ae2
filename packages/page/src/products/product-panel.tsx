import type { Product, ProductChange } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { call, type Part, ShopRefusal, together } from '../api.ts'
import { heldOf, products } from '../live.ts'
import { send } from '../outbox.ts'
import { close, linkTo } from '../route.ts'
import { say } from '../say.ts'
import { type Fields, Form } from '../ui/form.tsx'
import { Button, Lines, TextField } from '../ui/parts.tsx'
import { enter, Panel } from '../ui/work.tsx'
import { count, money, signed, timeOf } from '../words.ts'
import { countsOf, Edit, pathOf, SaidOf, saveCount, taken, typedPrice, typedUnits } from './edits.tsx'
import { InStore } from './in-store.tsx'

export function ProductPanel({ product }: { product: Product }) {
  const { name, title = name, quantity } = product

  const change = async (field: Fields) => {
    const [units, reason] = [taken(typedUnits(field('units'))), field('reason')]
    const given = { units: count(Math.abs(units)), product: title }
    const what = units < 0 ? say('{units} {product} removed', given) : say('{units} {product} added', given)
    await send(what, 'POST', `${pathOf(name)}/stock`, { quantity: units, ...(reason !== '' && { reason }) })
  }

  const units = { free: count(quantity), held: count(heldOf(product)) }

  const withdraw = async () => {
    await send(say('{product} taken off sale', { product: title }), 'DELETE', pathOf(name))
    close()
  }

  return (
    <Panel title={title}>
      <small>
        {name !== title && `${name}. `}
        {say('{free} to sell, {held} ordered and still here.', units)}
      </small>
      <div class="fields">
        <Edit product={product} field="title" />
        <Edit product={product} field="perCustomer" />
      </div>
      <p>
        <SaidOf name={name} fields={['title', 'perCustomer']} />
      </p>
      <Form class="fields cut" about={`stock ${name}`} onSend={change} isKept={false}>
        <TextField
          label={say('Units that came or went')}
          name="units"
          inputMode="text"
          placeholder={say('40 or −3')}
          required
        />
        <TextField label={say('Reason')} name="reason" maxLength={200} placeholder={say('damaged')} />
        <Button type="submit" label={say('Change')} />
      </Form>
      <InStore product={product} />
      <ProductHistory path={`${pathOf(name)}/history`} quantity={quantity} />
      <Form class="cut" onSend={withdraw}>
        <Button type="submit" label={say('Take off sale')} />
      </Form>
    </Panel>
  )
}

export function NewProduct() {
  const create = async (field: Fields) => {
    const [name, title] = [field('name') || field('title'), field('title')]
    if (products.peek().has(name)) throw new ShopRefusal('INVALID', say('{name} is on sale already', { name }))

    const wanted = {
      price: taken(typedPrice(field('price'))),
      quantity: taken(typedUnits(field('quantity'))),
      ...(title !== name && { title }),
    }
    const counts = await countsOf([{ name, quantity: wanted.quantity }])
    await send(say('{product} put on sale', { product: title }), 'PUT', pathOf(name), wanted)
    await together(counts, saveCount)
    enter(name)
  }

  return (
    <Panel title={say('New product')}>
      <Form class="fields" about="new product" onSend={create}>
        <TextField label={say('Title')} class="all" name="title" required maxLength={255} />
        <TextField label={say('SKU, if it has one')} class="all" name="name" maxLength={255} />
        <Price />
        <TextField label={say('Units')} name="quantity" inputMode="numeric" defaultValue="0" required />
        <Button type="submit" class="main" label={say('Put on sale')} />
      </Form>
    </Panel>
  )
}

function Price() {
  const [typed, setTyped] = useState('')
  const price = typedPrice(typed)
  const label = [
    say('Price'),
    ' ',
    typed.trim() !== '' && <span role="status">{typeof price === 'number' ? money(price) : price}</span>,
  ]

  return (
    <TextField label={label} name="price" inputMode="decimal" placeholder={money(12.5)} onText={setTyped} required />
  )
}

function ProductHistory({ path, quantity }: { path: string; quantity: number }) {
  const [page, setPage] = useState<Part<ProductChange> | null>(null)
  useEffect(() => void call<Part<ProductChange>>(path).then(setPage), [path, quantity])

  const readOlder = async () => {
    const older = await call<Part<ProductChange>>(`${path}?before=${page?.next}`)
    setPage({ data: [...(page?.data ?? []), ...older.data], next: older.next })
  }

  if (page === null) return null
  return (
    <section class="cut">
      <h2>{say('Why there are {units}', { units: count(quantity) })}</h2>
      <Lines
        class="why"
        head={[say('Time'), say('What'), say('Who'), say('Units'), say('To sell')]}
        rows={page.data.map(moment => [
          timeOf(moment.at),
          wordsFor(moment),
          moment.by,
          moment.change === 0 ? '' : signed(moment.change),
          count(moment.quantity),
        ])}
      />
      {page.next !== null && <Button class="bare" onClick={readOlder} label={say('Show older changes')} />}
    </section>
  )
}

const happened: Readonly<Record<ProductChange['what'], string>> = {
  stocked: say('Stocked'),
  counted: say('Counted'),
  held: say('Held'),
  expired: say('Not paid in time'),
  sold: say('Sold'),
  cancelled: say('Cancelled'),
  returned: say('Came back'),
  price: say('Price'),
  'off sale': say('Taken off sale'),
  'on sale': say('Put on sale'),
}

function wordsFor({ what, reason, order, price }: ProductChange) {
  const words = happened[what]
  if (order !== undefined) {
    return [`${words}, `, <a href={linkTo('orders', order)}>{say('order {order}', { order })}</a>]
  }
  if (reason !== undefined) return `“${reason}”`

  return price === undefined ? words : `${words}: ${money(price)}`
}
