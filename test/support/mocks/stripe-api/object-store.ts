import { randomBytes } from 'node:crypto'
import { ApiError } from './errors.ts'
import type { Cart, ObjectType, ObjectTypes, Settings, StripeObject } from './types.ts'

export const secondsPerDay = 24 * 60 * 60
const apiVersion = '2026-12-16.endive'

export function createId(prefix: string): string {
  return `${prefix}_${randomBytes(12).toString('hex')}`
}

/** The data of one mode, test or live. */
export class ObjectStore {
  objects = new Map<string, StripeObject>()
  /** By session ID. */
  carts = new Map<string, Cart>()
  readonly livemode: boolean
  readonly settings: Settings
  readonly #nowMs: () => number

  constructor(livemode: boolean, settings: Settings, nowMs: () => number) {
    this.livemode = livemode
    this.settings = settings
    this.#nowMs = nowMs
  }

  /** In seconds since 1970. */
  get now(): number {
    return Math.floor(this.#nowMs() / 1000) + this.settings.clockOffset
  }

  add<Type extends ObjectType>(idPrefix: string, object: Type, members: object): ObjectTypes[Type] {
    const added: StripeObject = { id: createId(idPrefix), object, created: this.now, livemode: this.livemode }
    this.objects.set(added.id, Object.assign(added, members))

    return added as ObjectTypes[Type]
  }

  get<Type extends ObjectType>(type: Type, id: string | null): ObjectTypes[Type] {
    const found = this.objects.get(id ?? '')
    if (found?.object !== type) throw new ApiError(404, `No such ${type}: '${id}'`, { code: 'resource_missing' })

    return found as ObjectTypes[Type]
  }

  getCart(sessionId: string): Cart {
    return this.carts.get(this.get('checkout.session', sessionId).id) as Cart
  }

  /** Returns all objects of one type, newest first. */
  all<Type extends ObjectType>(type: Type): ObjectTypes[Type][] {
    const found = [...this.objects.values()].filter(({ object }) => object === type) as ObjectTypes[Type][]
    return found.reverse().sort((a, b) => b.created - a.created)
  }

  emit(type: string, object: StripeObject): void {
    this.add('evt', 'event', { type, api_version: apiVersion, data: { object: structuredClone(object) } })
  }
}
