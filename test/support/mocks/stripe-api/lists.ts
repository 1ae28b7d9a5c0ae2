import { check } from './errors.ts'
import type { ObjectStore } from './object-store.ts'
import { parseInteger } from './params.ts'
import type { LineItem, ObjectType, Params, StripeEvent, StripeObject } from './types.ts'

export interface List<Item> {
  object: 'list'
  data: Item[]
  has_more: boolean
  url: string
}

/** Lists the objects of one type. `filters` names the members that a parameter of the same name must equal. */
export function listObjects(
  store: ObjectStore,
  type: ObjectType,
  params: Params,
  url: string,
  filters: readonly string[],
): List<StripeObject> {
  const matches = (object: StripeObject): boolean =>
    isInRange(object.created, params.created) &&
    filters.every(name => params[name] === undefined || params[name] === object[name])

  return paginate<StripeObject>(store.all(type), params, url, matches)
}

export function listEvents(store: ObjectStore, params: Params): List<StripeEvent> {
  const { type, types } = params
  check(!(type && types) && (types?.length ?? 0) <= 20, 'Send either type, or up to 20 types.')

  const pattern = new RegExp(`^${(type ?? '*').replace(/[^\w*]/g, '\\$&').replaceAll('*', '.*')}$`)
  const matches = (event: StripeEvent): boolean =>
    isInRange(event.created, params.created) && (types ? types.includes(event.type) : pattern.test(event.type))

  return paginate(store.all('event'), params, '/v1/events', matches)
}

export function listLineItems(store: ObjectStore, sessionId: string, params: Params): List<LineItem> {
  return paginate(store.getCart(sessionId).items, params, `/v1/checkout/sessions/${sessionId}/line_items`)
}

/** `ending_before` moves toward newer objects, but each page still has the newest first. */
function paginate<Item extends { id: string }>(
  all: Item[],
  params: Params,
  url: string,
  matches: (item: Item) => boolean = () => true,
): List<Item> {
  const { starting_after: after, ending_before: before } = params
  const limit = parseInteger(params.limit ?? 10, 'limit', 1, 100)
  check(!(after && before), 'Send either starting_after or ending_before.')

  const cursorId = after ?? before
  const cursor = all.findIndex(({ id }) => id === cursorId)
  check(cursor >= 0 || !cursorId, `No such object: '${cursorId}'`, { code: 'resource_missing' })

  const rest = (before ? all.slice(0, cursor) : all.slice(cursor + 1)).filter(matches)
  const data = before ? rest.slice(-limit) : rest.slice(0, limit)

  return { object: 'list', data, has_more: rest.length > limit, url }
}

function isInRange(value: number, range: string | Params | undefined): boolean {
  if (typeof range === 'string') return value === Number(range)

  const { gt = -Infinity, gte = -Infinity, lt = Infinity, lte = Infinity } = range ?? {}
  return value > Number(gt) && value >= Number(gte) && value < Number(lt) && value <= Number(lte)
}
