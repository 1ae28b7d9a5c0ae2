import type { OrderChangeEvent, OrderDetails, Product } from '@bazaar/contract'
import { MethodGroup } from './method-group.ts'
import type { EventsOptions } from './request-options.ts'
import { streamShopEvents } from './retrying-requester.ts'

/** An event that carries an order's new state. `position` is the event id for resuming the stream. */
export type OrderEvent = OrderChangeEvent

/** A product after a change. `index` is the change's log index; `position` is the event id for resuming. */
export type StockEvent = Product & { index: number; isOffSale?: boolean; position: number }

/** Changes to orders and products, as they happen. */
export abstract class EventMethods extends MethodGroup {
  /** `GET /events?orders`: yields every change to every order, exactly once and in order. */
  streamOrderEvents(options: EventsOptions = {}): AsyncGenerator<OrderEvent> {
    return streamShopEvents<OrderDetails>(this.apiCaller.requester, { type: 'order', path: '/events?orders' }, options)
  }

  /** `GET /events`: yields products as they change, with their latest price and stock. */
  streamProductEvents(options: EventsOptions = {}): AsyncGenerator<StockEvent> {
    return streamShopEvents(this.apiCaller.requester, { type: 'product', path: '/events' }, options)
  }
}
