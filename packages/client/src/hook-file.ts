import type { LookupAddress } from 'node:dns'
import { lookup } from 'node:dns/promises'
import { join } from 'node:path'
import { changeFile, readDocument } from '@bazaar/contract'
import ipaddr from 'ipaddr.js'
import { isOwnAddress } from './addresses.ts'

/** An address to which the shop posts each change of an order. Times are in ms since 1970. */
export interface Hook {
  url: string
  /** The key of the signatures: `whsec_` and random bytes in base64. */
  secret: string
  /** A random text that each command sets anew, so that the sender notices the change and does not overwrite it. */
  edition: string
  /** True if the owner has allowed an address in this machine's own network. */
  mayBeInside: boolean
  /** The position of the last change that the receiver has taken, and the time of this change. */
  after: number
  afterAt?: number
  /** The change that the receiver does not take. With `isStopped`, the shop tries no more until the owner says so. */
  stuck?: { position: number; order: number; since: number; attempts: number; reason: string; isStopped: boolean }
}

export const hookFile = (data: string): string => join(data, 'hooks.json')

export const readHooks = (data: string): Promise<Hook[]> => readDocument(hookFile(data), [])

export function changeHooks<Result>(data: string, edit: (hooks: Hook[]) => Result): Promise<Result> {
  return changeFile(hookFile(data), () => readHooks(data), edit)
}

/** The addresses of a URL's host, and the first of them that belongs to this machine or to a network that is not public. */
export async function addressesOf(url: string): Promise<{ all: LookupAddress[]; inside: string | undefined }> {
  const all = await lookup(new URL(url).hostname.replace(/^\[|\]$/g, ''), { all: true })
  const inside = all.find(({ address }) => ipaddr.process(address).range() !== 'unicast' || isOwnAddress(address))
  return { all, inside: inside?.address }
}
