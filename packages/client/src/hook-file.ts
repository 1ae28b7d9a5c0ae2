import type { LookupAddress } from 'node:dns'
import { lookup } from 'node:dns/promises'
import { join } from 'node:path'
import { changeFile, readDocument } from '@bazaar/contract'
import ipaddr from 'ipaddr.js'
import { isOwnAddress } from './addresses.ts'

/** A webhook: a URL to which the shop posts each change of an order. Times are in ms since 1970. */
export interface Hook {
  url: string
  /** The secret with which the shop signs the webhook's requests: `whsec_` and random bytes in base64. */
  secret: string
  /** A random id, renewed when the owner resumes the webhook. A delivery loop with the old id can no longer save its progress. */
  edition: string
  /** True if the owner allows `url` to point to this machine or to a private network. */
  mayBeInside: boolean
  /** The id of the last event that the webhook's receiver has accepted. `afterAt` is the time of that event. */
  after: number
  afterAt?: number
  /** The event whose delivery keeps failing. With `isStopped`, there are no more retries until `bazaar hooks resume`. */
  stuck?: { position: number; order: number; since: number; attempts: number; reason: string; isStopped: boolean }
}

export const hookFile = (data: string): string => join(data, 'hooks.json')

export const readHooks = (data: string): Promise<Hook[]> => readDocument(hookFile(data), [])

export function changeHooks<Result>(data: string, edit: (hooks: Hook[]) => Result): Promise<Result> {
  return changeFile(hookFile(data), () => readHooks(data), edit)
}

/** Resolves the URL's host to IP addresses. `inside` is the first address that is private or belongs to this machine. */
export async function addressesOf(url: string): Promise<{ all: LookupAddress[]; inside: string | undefined }> {
  const all = await lookup(new URL(url).hostname.replace(/^\[|\]$/g, ''), { all: true })
  const inside = all.find(({ address }) => ipaddr.process(address).range() !== 'unicast' || isOwnAddress(address))
  return { all, inside: inside?.address }
}
