import type { ClusterStatus } from '@bazaar/client'
import {
  BazaarError,
  CoalescedCall,
  normalizeProductName,
  sampleProducts,
  type TokenPermission,
  tokenPermissions,
} from '@bazaar/contract'
import { hashToken, type StoredToken } from '@bazaar/data-directory'
import type { Service } from '@bazaar/service'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { type AccessRequirement, getRouteMetadata } from '../http/route-options.ts'

type Right = TokenPermission | 'owner'

/** A participant in a classroom demo: a customer's number, or `wall` for the page that the teacher projects. */
export type ClassroomParticipant = number | 'wall'

/** The sender of a request, identified by its token. */
export interface Caller {
  /** The name of the token; undefined for the owner and for people without a token. */
  readonly tokenName?: string
  readonly permissions: readonly Right[]
  /** When the token expires, in ms since 1970. Only set for an old token that was replaced by a new one. */
  readonly expiresAt?: number
  readonly sessionId?: string
  readonly participant?: ClassroomParticipant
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

export interface AccessPolicy {
  readonly ordersRequireToken?: boolean
  /** True in a real shop. False in a demo shop with sample products, where visitors may even add stock without a token. */
  readonly hasOwnProducts?: boolean
  /** True in a classroom demo. Customers without a token can then buy only one unit per order, and cannot sell goods back. */
  readonly isClassroom?: boolean
}

const sampleNames = new Set(sampleProducts.map(({ name }) => name))
const anybody: Caller = { permissions: [] }

/** Matches `Bearer` in upper or lower case (RFC 9110, 11.1) and the token after it. Some programs send no token after it. */
const bearer = /^bearer(?![\w-])\s*(.*)$/i

/** Authenticates requests and checks their rights. The owner may do everything; each other token has its own list of rights. */
export class AccessControl {
  readonly #openness: AccessPolicy
  /** The callers by the hash of their token. Looking up a hash keeps timing attacks from revealing the token. */
  #callers: ReadonlyMap<string, Caller> = new Map()
  ownerTokenHash = ''
  #ended: ReadonlyMap<string, number> = new Map()
  /** Called with the token's name for each request that uses a token other than the owner's. */
  onTokenUsed: (name: string) => void = () => {}
  /** Loads the tokens from the data folder. This is a placeholder, which `sessions.ts` replaces at startup. */
  loadCredentials: () => Promise<void> = async () => {}
  readonly #reading = new CoalescedCall(() => this.loadCredentials())
  /** Whether the shop has a storefront with payments. Ordering through the API then needs a token, so nobody skips paying. */
  hasOnlineStore: () => boolean = () => false
  findParticipant: (pass: string) => ClassroomParticipant | null = () => null

  constructor(ownerToken: string | undefined, openness: AccessPolicy = {}) {
    this.#openness = openness
    this.setCredentials(ownerToken, [])
  }

  get ordersRequireToken(): boolean {
    return this.#openness.ordersRequireToken === true || this.hasOnlineStore()
  }

  /** Replaces all valid tokens and sessions. */
  setCredentials(
    ownerToken: string | undefined,
    tokens: readonly StoredToken[],
    sessions: readonly StoredSession[] = [],
  ): void {
    const callers = new Map<string, Caller>()
    for (const { name, may, digest, old } of tokens) {
      const caller = { tokenName: name, permissions: [...new Set<Right>([...may, 'read'])] }
      if (old !== undefined) callers.set(old.digest, { ...caller, expiresAt: old.until })
      callers.set(digest, caller)
    }

    this.ownerTokenHash = ownerToken === undefined ? '' : hashToken(ownerToken)
    if (ownerToken !== undefined) callers.set(this.ownerTokenHash, { permissions: [...tokenPermissions, 'owner'] })
    const ended = new Map<string, number>()

    for (const { id, digest, of, isWall, endedAt } of sessions) {
      const caller = callers.get(of)
      if (endedAt !== undefined) {
        ended.set(digest, endedAt)
      } else if (caller !== undefined) {
        callers.set(
          digest,
          isWall ? { permissions: [], sessionId: id, participant: 'wall' } : { ...caller, sessionId: id },
        )
      }
    }

    this.#callers = callers
    this.#ended = ended
  }

  /** Reloads the tokens from the data folder. Resolves when they are in effect. */
  reload(): Promise<void> {
    return this.#reading.run()
  }

  isValidTokenHash(digest: string): boolean {
    return this.#callerWith(digest) !== undefined
  }

  getCaller(request: Pick<FastifyRequest, 'headers'>): Caller {
    const caller = this.#known(request) ?? anybody
    if (caller.tokenName !== undefined) this.onTokenUsed(caller.tokenName)
    return caller
  }

  /** Whether the request has a valid token, or the pass that a phone gets in a classroom demo. */
  isAuthenticated(request: Pick<FastifyRequest, 'headers'>): boolean {
    return this.#known(request) !== undefined
  }

  hasPermission(right: Right, request: FastifyRequest): boolean {
    return this.getCaller(request).permissions.includes(right)
  }

  /** Throws BazaarError UNAUTHORIZED without a token, and FORBIDDEN if the token has none of these rights. */
  requirePermission(rights: Right | readonly Right[], request: FastifyRequest, reply: FastifyReply): void {
    const { tokenName, permissions } = this.getCaller(request)
    const enough = [rights].flat()
    if (enough.some(right => permissions.includes(right))) return
    if (tokenName !== undefined) {
      const needed = enough.map(right => (right === 'owner' ? "the owner's token" : right)).join(' or ')
      throw new BazaarError(
        'FORBIDDEN',
        `the token ${tokenName} is for ${permissions.join(' and ')}, and this needs ${needed}`,
      )
    }

    throw this.#unauthorized(request, reply)
  }

  /** Returns the cluster status for this caller. If ordering needs a token, anonymous callers do not see order counts. */
  redactClusterStatus(status: ClusterStatus, { permissions }: Caller = anybody): object {
    if (!this.ordersRequireToken || permissions.length > 0) return status
    const secret = new Set(['orders', 'units', 'lastIndex', 'commitIndex', 'appliedIndex', 'steps'])
    const without = (processes: readonly object[]) =>
      processes.map(process => Object.fromEntries(Object.entries(process).filter(([name]) => !secret.has(name))))

    return { ...status, replicas: without(status.replicas), catalogs: without(status.catalogs) }
  }

  /** Whether the caller may sell this product back to the shop. Anonymous callers may only do so with sample products. */
  canSell(name: string, request: FastifyRequest): boolean {
    const { hasOwnProducts, isClassroom } = this.#openness
    const isOpen = !hasOwnProducts && !isClassroom && !this.ordersRequireToken
    return (isOpen && sampleNames.has(normalizeProductName(name))) || this.hasPermission('stock', request)
  }

  canBuy(quantity: number, request: FastifyRequest): boolean {
    const isOpen = !this.ordersRequireToken && (!this.#openness.isClassroom || quantity === 1)
    return isOpen || this.hasPermission('orders', request)
  }

  /**
   * Adds a token check to all routes that are registered later; it runs before the body is read. An unknown token is refused,
   * because a client with an expired token would otherwise order anonymously without noticing.
   */
  protectRoutes(app: Service): void {
    app.addHook('onRoute', route => {
      const { requires, ignoresInvalidToken = false } = getRouteMetadata(route)

      const check = (request: FastifyRequest, reply: FastifyReply) => {
        const rights = this.#rightsFor(requires)
        if (!ignoresInvalidToken && this.#isUnknown(request)) throw this.#unauthorized(request, reply)
        if (rights.length > 0) this.requirePermission(rights, request, reply)
      }

      const ask = (request: FastifyRequest, reply: FastifyReply, done: (error?: Error) => void): void => {
        // An unknown token may have just been created, so reload the tokens before refusing it.
        if (request.headers.authorization !== undefined && this.#isUnknown(request)) {
          const checked = this.reload().then(() => check(request, reply))
          checked.then(() => done(), done)
        } else {
          check(request, reply)
          done()
        }
      }

      route.onRequest = [...[route.onRequest ?? []].flat(), ask]
    })
  }

  #rightsFor(needs: AccessRequirement): readonly Right[] {
    if (needs === 'nothing') return []
    if (needs === 'orders where closed') return this.ordersRequireToken ? ['orders'] : []
    if (needs === 'orders or stock where closed') return this.ordersRequireToken ? ['orders', 'stock'] : []
    return [needs]
  }

  #known({ headers: { authorization } }: Pick<FastifyRequest, 'headers'>): Caller | undefined {
    const given = authorization === undefined ? undefined : bearer.exec(authorization)?.[1]
    if (given === undefined) return undefined
    const visitor = this.findParticipant(given)
    return visitor === null ? this.#callerWith(hashToken(given)) : { permissions: [], participant: visitor }
  }

  #callerWith(digest: string): Caller | undefined {
    const caller = this.#callers.get(digest)
    return caller?.expiresAt !== undefined && caller.expiresAt < Date.now() ? undefined : caller
  }

  /** Whether the request has an unknown `Bearer` token. Other schemes, such as `Basic`, are meant for a proxy and ignored. */
  #isUnknown(request: FastifyRequest): boolean {
    return bearer.test(request.headers.authorization ?? '') && this.#known(request) === undefined
  }

  #unauthorized({ headers }: FastifyRequest, reply: FastifyReply): BazaarError {
    reply.header('www-authenticate', 'Bearer')
    const given = bearer.exec(headers.authorization ?? '')?.[1]
    const endedAt = given === undefined ? undefined : this.#ended.get(hashToken(given))
    if (endedAt === undefined) {
      return new BazaarError('UNAUTHORIZED', 'Authorization must be Bearer with a token of this shop')
    }

    const ended = new Date(endedAt).toISOString()
    return new BazaarError('UNAUTHORIZED', `the owner ended this session at ${ended}`, undefined, { ended })
  }
}
