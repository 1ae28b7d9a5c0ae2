import type { LookupAddress } from 'node:dns'
import { lookup } from 'node:dns/promises'
import ipaddr from 'ipaddr.js'
import { isLocalMachineAddress } from './addresses.ts'

/** Resolves the URL's host to IP addresses. `inside` is the first address that is private or belongs to this machine. */
export async function resolveWebhookHost(
  url: string,
): Promise<{ all: LookupAddress[]; privateAddress: string | undefined }> {
  const all = await lookup(new URL(url).hostname.replace(/^\[|\]$/g, ''), { all: true })
  const inside = all.find(
    ({ address }) => ipaddr.process(address).range() !== 'unicast' || isLocalMachineAddress(address),
  )
  return { all, privateAddress: inside?.address }
}
