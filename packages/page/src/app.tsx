import { useEffect } from 'preact/hooks'
import { AccessView } from './access/access-view.tsx'
import { isSilent, readEvery } from './api.ts'
import { ClockNote, ZoneButton } from './clock-note.tsx'
import { ClusterView } from './cluster/cluster-view.tsx'
import { facts, hasOnlySamples, invitation, isOwner, isSignedOut, may, shopState, signOut } from './live.ts'
import { OnlineView } from './online/online-view.tsx'
import { DayView } from './orders/day-view.tsx'
import { readToPack, toPack } from './orders/orders.ts'
import { OrdersView } from './orders/orders-view.tsx'
import { PackView } from './orders/pack-view.tsx'
import { closeNote, isUnknown, type Note, notes } from './outbox.ts'
import { ProductsView } from './products/products-view.tsx'
import { StartView } from './products/start-view.tsx'
import { linkTo, route, type View as ViewName, views } from './route.ts'
import { say } from './say.ts'
import { ShopView } from './shop/shop-view.tsx'
import { SignIn, Welcome } from './sign-in.tsx'
import { reasonsOf } from './ui/form.tsx'
import { Languages } from './ui/language.tsx'
import { Button, Go, Top } from './ui/parts.tsx'
import { count } from './words.ts'

/** How often the number of orders to pack is polled. Views that list orders update it sooner. */
const countedEveryMs = 60_000

export function App() {
  const { view } = route.value
  const mayPack = may('orders')
  const packs = toPack.value.length
  useEffect(() => {
    document.title = `${packs > 0 ? `(${count(packs)}) ` : ''}${rooms[view][2]} · Bazaar`
  }, [view, packs])
  useEffect(() => (mayPack ? readEvery(countedEveryMs, readToPack) : undefined), [mayPack])

  const { short, stop } = shopState.value
  return (
    <>
      <header>
        <b>Bazaar</b>
        <nav aria-label={say('Views')}>
          {views.filter(isShown).map(each => (
            <a key={each} href={linkTo(each)} aria-current={each === view ? 'page' : undefined}>
              {rooms[each][2]}
              {each === 'pack' && packs > 0 && <b> {count(packs)}</b>}
            </a>
          ))}
        </nav>
        <Go
          class="health small quiet"
          to={linkTo('cluster')}
          label={isSilent.value && !stop ? say('Waiting for the shop…') : short}
        />
        {facts.value && <Me />}
      </header>
      {stop && (
        <p class="row between stop" role="alert">
          <span>
            <b class="large">{stop.head}</b> {stop.cure}
          </span>
        </p>
      )}
      {isSignedOut.value && <SignIn what={say('You are signed out.')} />}
      {invitation.value && <Welcome link={invitation.value} />}
      {isOwner.value && <ClockNote />}
      <OutboxNotes />
      <main>{facts.value === null ? <h1>{say('Opening the shop…')}</h1> : <View />}</main>
      <footer class="row small quiet">
        <a href="docs">{say('API for programs')}</a>
        <Languages />
        {isOwner.value && <ZoneButton />}
      </footer>
    </>
  )
}

/** Whether a view appears in the navigation. The cluster view is a demo, so it is hidden once the shop has real products. */
const isShown = (view: ViewName): boolean =>
  view !== 'start' && mayEnter(view) && (view !== 'cluster' || hasOnlySamples.value)

function Me() {
  const { by = say('owner'), may } = facts.value ?? { may: [] }
  if (may.length === 0) return <Go class="small" to={linkTo('orders')} label={say('Sign in')} />
  return (
    <details class="me small quiet">
      <summary>{by}</summary>
      <div class="card">
        {say('You are signed in as {name} in this browser.', { name: by })}
        <Button onClick={signOut} label={say('Sign out')} />
      </div>
    </details>
  )
}

/** For each view: its component, the permission it needs, its label, and the heading for users without that permission */
const rooms = {
  shop: [ShopView, 'nothing', say('Shop'), ''],
  pack: [PackView, 'orders', say('Pack'), say('Packing is for who runs the shop.')],
  orders: [OrdersView, 'orders', say('Orders'), say('Orders are for who runs the shop.')],
  day: [DayView, 'orders', say('Day'), say('The books are for who runs the shop.')],
  products: [ProductsView, 'stock', say('Products'), say('Prices and stock are for who runs the shop.')],
  start: [StartView, 'stock', say('Start'), say('Products are for who runs the shop.')],
  online: [OnlineView, 'owner', say('Online'), say('The store for customers is up to its owner.')],
  access: [AccessView, 'owner', say('Access'), say('Who may use the shop is up to its owner.')],
  cluster: [ClusterView, 'nothing', say('Cluster'), ''],
} as const

const howToEnter = {
  owner: say('Sign in as the owner.'),
  orders: say('Sign in with a token for orders.'),
  stock: say('Sign in with a token for stock.'),
}

function mayEnter(view: ViewName): boolean {
  const [, right] = rooms[view]
  return right === 'nothing' || (right === 'owner' ? isOwner.value : may(right))
}

function View() {
  const { view } = route.value
  const [Room, right, , why] = rooms[view]
  if (right === 'nothing' || mayEnter(view)) return <Room />

  return (
    <>
      <Top head={why} />
      <SignIn key={view} what={howToEnter[right]} />
    </>
  )
}

/** The notice about pending write requests names at most this many of them. */
const namedMax = 5
const justWait = say('You need not do anything. Nothing can be done twice.')

/** Messages about the user's changes that the shop has not answered yet, or has answered late */
function OutboxNotes() {
  const told = notes.value.filter(({ state }) => state !== 'sent')
  const waiting = told.filter(isUnknown)
  const known = told.filter(note => waiting.length < 2 || !isUnknown(note))
  const names = waiting.slice(0, namedMax).map(({ change }) => change.what)
  if (waiting.length > namedMax) names.push('…')

  return (
    <div class="outbox" role="status">
      {waiting.length > 1 && (
        <div class="refused unknown">
          <Words
            head={say('{count} changes wait for the shop.', { count: waiting.length })}
            more={`${names.join('; ')} ${justWait}`}
          />
        </div>
      )}
      {known.map(note => (
        <div
          key={note.change.key}
          class={`refused ${isUnknown(note) ? 'unknown' : note.state === 'done' ? 'done' : ''}`}
        >
          <Words {...wordsOf(note)} />
          {!isUnknown(note) && <Button class="bare" onClick={() => closeNote(note)} label={say('Close')} />}
        </div>
      ))}
    </div>
  )
}

const Words = ({ head, more }: ReturnType<typeof wordsOf>) => (
  <p>
    <b>{head}</b> <span class="quiet">{more}</span>
  </p>
)

function wordsOf({ state, change, order, refusal }: Note): { head: string; more: string } {
  const { what, key } = change
  const search = change.path.startsWith('/orders')
    ? say('Before you do it again, search the orders for {key}.', { key })
    : say('Before you do it again, look at the products.')
  const doubt = say('We do not know yet whether this was done: {what}.', { what })
  const words: Record<Note['state'], readonly [string, string]> = {
    sent: ['', ''],
    slow: [say('Still waiting for the shop…'), ''],
    doubt: [doubt, justWait],
    silent: [doubt, `${say('The shop does not answer, and this page goes on asking.')} ${search}`],
    'signed out': [doubt, say('The shop has another token now. Sign in, and the page goes on asking.')],
    done: [
      say('Done, once: {what}.', { what }),
      order === undefined ? '' : say('Order {number} is safe.', { number: order }),
    ],
    refused: [say('Not done: {what}.', { what }), refusal ? reasonsOf(refusal).join(' ') : ''],
    'too late': [say('It is too late to ask whether this was done: {what}.', { what }), search],
  }

  const [head, more] = words[state]
  return { head, more }
}
