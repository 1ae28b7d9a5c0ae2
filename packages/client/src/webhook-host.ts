import type { LookupAddress } from 'node:dns'
import { lookup } from 'node:dns/promises'
import ipaddr from 'ipaddr.js'
import { isLocalMachineAddress } from './addresses.ts'

/** Resolves the URL's host. `privateAddress` is the first of its IP addresses that is private or local. */
export async function resolveWebhookHost(
  url: string,
): Promise<{ all: LookupAddress[]; privateAddress: string | undefined }> {
  const hostname = new URL(url).hostname.replace(/^\[|\]$/g, '')
  const all = await lookup(hostname, { all: true })

  return { all, privateAddress: all.map(({ address }) => address).find(isPrivateAddress) }
}

function isPrivateAddress(address: string): boolean {
  return ipaddr.process(address).range() !== 'unicast' || isLocalMachineAddress(address)
}
