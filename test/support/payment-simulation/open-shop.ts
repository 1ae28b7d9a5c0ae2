import { randomUUID } from 'node:crypto'
import { type Alert, BazaarError, type CheckoutResponse } from '@bazaar/contract'
import type { PaymentSystem } from '../../../apps/frontend/src/features/online-store/checkout/payment-system.ts'
import { StripeGateway } from '../../../apps/frontend/src/features/online-store/stripe/gateway.ts'
import type { SessionRequest } from '../../../apps/frontend/src/features/online-store/stripe/types.ts'
import { Server } from './server.ts'
import { type Backup, ShopState } from './shop-state.ts'
import { World } from './world.ts'

// For single cases in the simulation's world, with one server whose periodic work runs only when a test says so.

export const home = 'http://127.0.0.1/merch/?from=tour'

/** A shop with seven mugs. Each cart has two, so a fourth cart doesn't fit. */
export async function openShop() {
  const world = new World(1, 0, 'coarse')
  const { mock } = world.stripe
  mock.rule = null
  await world.shop.seed()
  await world.shop.deliver('mug', 7)

  const restart = () => {
    world.jobRunner?.kill()
    world.servers = [new Server(world)]
  }
  const send = async <Result>(request: (payments: PaymentSystem) => Promise<Result>) => {
    const response = world.request(request)
    await world.clock.advance(25_000)
    return response
  }
  const tick = () => send(async () => world.jobRunner?.tick())

  const tryCheckout = (key: string, instead?: string) => {
    const cart = { lines: [{ name: 'mug', quantity: 2 }], delivery: 'Mail', instead }
    const buyer = { home, clientAddress: '', network: '', language: 'en' as const }
    return send(({ checkout }) => checkout.begin({ key, ...cart, ...buyer }))
  }
  const checkOut = async (key: string, instead?: string) => {
    const response = await tryCheckout(key, instead)
    if (response instanceof BazaarError) throw response
    return response as CheckoutResponse
  }
  const buy = async (key: string) => {
    const checkout = await checkOut(key)
    mock.pay(checkout.page)
    await send(({ buyerOrders }) => buyerOrders.find(checkout.page))
    return checkout
  }

  const goBackTo = async (snapshot: Backup) => {
    world.shop = new ShopState(world.shopNow)
    await world.shop.restore(snapshot, { leavesMark: false })
    restart()
  }
  const listAlerts = async () => (await send(payments => payments.listOrderAlerts())) as Alert[]
  const listAccountAlerts = () => world.jobRunner?.payments.accountAlerts ?? []
  const catchUp = () => send(payments => payments.catchUp.run())
  const reconcile = () => send(({ reconciler }) => reconciler.reconcile())

  /** Opens a session that the order log doesn't have. By default, it has this shop's tag and two mugs. */
  const openUnloggedSession = async (metadata: object = {}, request: Partial<SessionRequest> = {}) => {
    const stripe = new StripeGateway({
      key: world.apiKey,
      url: 'http://127.0.0.1',
      clock: world.clock,
      fetch: mock.fetch,
    })
    const session = stripe.createSession(
      {
        currency: 'EUR',
        lines: [{ name: 'mug', title: 'Enamel cup', quantity: 2, unitPrice: 1299 }],
        shipping: null,
        metadata: { order: '1', shop: 'simulated-shop', language: 'en', delivery: '', ...metadata },
        successUrl: home,
        cancelUrl: home,
        allowsPromotionCodes: true,
        stripeTax: null,
        ...request,
      },
      randomUUID(),
    )
    await world.clock.advance(1000)
    return (await session).id
  }

  /** The ids of the sessions that `action` reads one by one. */
  const listReadSessions = async (action: () => Promise<unknown>) => {
    mock.requests.length = 0
    await action()
    return mock.requests.flatMap(({ path }) => /sessions\/(\w+)$/.exec(path)?.[1] ?? [])
  }

  restart()
  return {
    world,
    mock,
    restart,
    send,
    tick,
    tryCheckout,
    checkOut,
    buy,
    goBackTo,
    listAlerts,
    listAccountAlerts,
    catchUp,
    reconcile,
    openUnloggedSession,
    listReadSessions,
  }
}
