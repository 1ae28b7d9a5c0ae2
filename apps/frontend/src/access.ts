import type { ClusterStatus } from '@bazaar/client'
import {
  BazaarError,
  defaultProducts,
  digestOf,
  productName,
  SharedCall,
  type StoredToken,
  type TokenRight,
  tokenRights,
} from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { aboutOf, type Need } from './routes/about.ts'

type Right = TokenRight | 'owner'

/** A participant in a classroom demo: a customer's number, or `wall` for the page that the teacher projects. */
export type Visitor = number | 'wall'

/** The sender of a request, identified by its token. */
export interface Caller {
  /** The name of the token; undefined for the owner and for people without a token. */
  readonly by?: string
  readonly may: readonly Right[]
  /** When the token expires, in ms since 1970. Only set for an old token that was replaced by a new one. */
  readonly until?: number
  readonly session?: string
  readonly visitor?: Visitor
}

/** The session of a browser that has signed in with a link. It has its own secret, but gets its rights from an API token. */
export interface StoredSession {
  readonly id: string
  readonly digest: string
  /** The digest of the token whose rights the session has. When this token stops working, the session ends. */
  readonly of: string
  /** The name of the token whose rights the session has; null for the owner's token. */
  readonly name: string | null
  readonly since: number
  readonly device?: string
  /** True for the session of the teacher's screen in a classroom demo. It may kill replicas, but has no other rights. */
  readonly isWall?: true
  endedAt?: number
}

export interface Openness {
  readonly ordersNeedToken?: boolean
  /** True in a real shop. False in a demo shop with sample products, where visitors may even add stock without a token. */
  readonly hasOwnProducts?: boolean
  /** True in a classroom demo. Customers without a token can then buy only one unit per order, and cannot sell goods back. */
  readonly isOfClass?: boolean
}

const sampleNames = new Set(defaultProducts.map(({ name }) => name))
const anybody: Caller = { may: [] }

/** Matches `Bearer` in upper or lower case (RFC 9110, 11.1) and the token after it. Some programs send no token after it. */
const bearer = /^bearer(?![\w-])\s*(.*)$/i

/** Authenticates requests and checks their rights. The owner may do everything; each other token has its own list of rights. */
export class Access {
  readonly #openness: Openness
  /** The callers by the hash of their token. Looking up a hash keeps timing attacks from revealing the token. */
  #callers: ReadonlyMap<string, Caller> = new Map()
  ownerDigest = ''
  #ended: ReadonlyMap<string, number> = new Map()
  /** Called with the token's name for each request that uses a token other than the owner's. */
  onUse: (name: string) => void = () => {}
  /** Loads the tokens from the data folder. This is a placeholder, which `sessions.ts` replaces at startup. */
  read: () => Promise<void> = async () => {}
  readonly #reading = new SharedCall(() => this.read())
  /** Whether the shop has a storefront with payments. Ordering through the API then needs a token, so nobody skips paying. */
  sellsInStore: () => boolean = () => false
  visitorWith: (pass: string) => Visitor | null = () => null

  constructor(ownerToken: string | undefined, openness: Openness = {}) {
    this.#openness = openness
    this.admit(ownerToken, [])
  }

  get ordersNeedToken(): boolean {
    return this.#openness.ordersNeedToken === true || this.sellsInStore()
  }

  /** Replaces all valid tokens and sessions. */
  admit(ownerToken: string | undefined, tokens: readonly StoredToken[], sessions: readonly StoredSession[] = []): void {
    const callers = new Map<string, Caller>()
    for (const { name, may, digest, old } of tokens) {
      const caller = { by: name, may: [...new Set<Right>([...may, 'read'])] }
      if (old !== undefined) callers.set(old.digest, { ...caller, until: old.until })
      callers.set(digest, caller)
    }

    this.ownerDigest = ownerToken === undefined ? '' : digestOf(ownerToken)
    if (ownerToken !== undefined) callers.set(this.ownerDigest, { may: [...tokenRights, 'owner'] })
    const ended = new Map<string, number>()

    for (const { id, digest, of, isWall, endedAt } of sessions) {
      const caller = callers.get(of)
      if (endedAt !== undefined) {
        ended.set(digest, endedAt)
      } else if (caller !== undefined) {
        callers.set(digest, isWall ? { may: [], session: id, visitor: 'wall' } : { ...caller, session: id })
      }
    }

    this.#callers = callers
    this.#ended = ended
  }

  /** Reloads the tokens from the data folder. Resolves when they are in effect. */
  renew(): Promise<void> {
    return this.#reading.result()
  }

  admits(digest: string): boolean {
    return this.#callerWith(digest) !== undefined
  }

  callerOf(request: Pick<FastifyRequest, 'headers'>): Caller {
    const caller = this.#known(request) ?? anybody
    if (caller.by !== undefined) this.onUse(caller.by)
    return caller
  }

  /** Whether the request has a valid token, or the pass that a phone gets in a classroom demo. */
  isSignedIn(request: Pick<FastifyRequest, 'headers'>): boolean {
    return this.#known(request) !== undefined
  }

  may(right: Right, request: FastifyRequest): boolean {
    return this.callerOf(request).may.includes(right)
  }

  /** Throws BazaarError UNAUTHORIZED without a token, and FORBIDDEN if the token has none of these rights. */
  need(rights: Right | readonly Right[], request: FastifyRequest, reply: FastifyReply): void {
    const { by, may } = this.callerOf(request)
    const enough = [rights].flat()
    if (enough.some(right => may.includes(right))) return
    if (by !== undefined) {
      const needed = enough.map(right => (right === 'owner' ? "the owner's token" : right)).join(' or ')
      throw new BazaarError('FORBIDDEN', `the token ${by} is for ${may.join(' and ')}, and this needs ${needed}`)
    }

    throw this.#unauthorized(request, reply)
  }

  /** Returns the cluster status for this caller. If ordering needs a token, anonymous callers do not see order counts. */
  shown(status: ClusterStatus, { may }: Caller = anybody): object {
    if (!this.ordersNeedToken || may.length > 0) return status
    const secret = new Set(['orders', 'units', 'lastIndex', 'commitIndex', 'appliedIndex', 'steps'])
    const without = (processes: readonly object[]) =>
      processes.map(process => Object.fromEntries(Object.entries(process).filter(([name]) => !secret.has(name))))

    return { ...status, replicas: without(status.replicas), catalogs: without(status.catalogs) }
  }

  /** Whether the caller may sell this product back to the shop. Anonymous callers may only do so with sample products. */
  maySell(name: string, request: FastifyRequest): boolean {
    const { hasOwnProducts, isOfClass } = this.#openness
    const isOpen = !hasOwnProducts && !isOfClass && !this.ordersNeedToken
    return (isOpen && sampleNames.has(productName(name))) || this.may('stock', request)
  }

  mayBuy(quantity: number, request: FastifyRequest): boolean {
    const isOpen = !this.ordersNeedToken && (!this.#openness.isOfClass || quantity === 1)
    return isOpen || this.may('orders', request)
  }

  /**
   * Adds a token check to all routes that are registered later; it runs before the body is read. An unknown token is refused,
   * because a client with an expired token would otherwise order anonymously without noticing.
   */
  guard(app: Service): void {
    app.addHook('onRoute', route => {
      const { needs, takesAnyToken = false } = aboutOf(route)

      const check = (request: FastifyRequest, reply: FastifyReply) => {
        const rights = this.#rightsFor(needs)
        if (!takesAnyToken && this.#isUnknown(request)) throw this.#unauthorized(request, reply)
        if (rights.length > 0) this.need(rights, request, reply)
      }

      const ask = (request: FastifyRequest, reply: FastifyReply, done: (error?: Error) => void): void => {
        // An unknown token may have just been created, so reload the tokens before refusing it.
        if (request.headers.authorization !== undefined && this.#isUnknown(request)) {
          const checked = this.renew().then(() => check(request, reply))
          checked.then(() => done(), done)
        } else {
          check(request, reply)
          done()
        }
      }

      route.onRequest = [...[route.onRequest ?? []].flat(), ask]
    })
  }

  #rightsFor(needs: Need): readonly Right[] {
    if (needs === 'nothing') return []
    if (needs === 'orders where closed') return this.ordersNeedToken ? ['orders'] : []
    if (needs === 'orders or stock where closed') return this.ordersNeedToken ? ['orders', 'stock'] : []
    return [needs]
  }

  #known({ headers: { authorization } }: Pick<FastifyRequest, 'headers'>): Caller | undefined {
    const given = authorization === undefined ? undefined : bearer.exec(authorization)?.[1]
    if (given === undefined) return undefined
    const visitor = this.visitorWith(given)
    return visitor === null ? this.#callerWith(digestOf(given)) : { may: [], visitor }
  }

  #callerWith(digest: string): Caller | undefined {
    const caller = this.#callers.get(digest)
    return caller?.until !== undefined && caller.until < Date.now() ? undefined : caller
  }

  /** Whether the request has an unknown `Bearer` token. Other schemes, such as `Basic`, are meant for a proxy and ignored. */
  #isUnknown(request: FastifyRequest): boolean {
    return bearer.test(request.headers.authorization ?? '') && this.#known(request) === undefined
  }

  #unauthorized({ headers }: FastifyRequest, reply: FastifyReply): BazaarError {
    reply.header('www-authenticate', 'Bearer')
    const given = bearer.exec(headers.authorization ?? '')?.[1]
    const endedAt = given === undefined ? undefined : this.#ended.get(digestOf(given))
    if (endedAt === undefined) {
      return new BazaarError('UNAUTHORIZED', 'Authorization must be Bearer with a token of this shop')
    }

    const ended = new Date(endedAt).toISOString()
    return new BazaarError('UNAUTHORIZED', `the owner ended this session at ${ended}`, undefined, { ended })
  }
}
