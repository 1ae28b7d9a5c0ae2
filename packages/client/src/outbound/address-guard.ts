/** Keeps requests to URLs from users, such as webhooks and image downloads, out of the private network (SSRF). */
import type { LookupAddress } from 'node:dns'
import { lookup } from 'node:dns/promises'
import type { LookupFunction } from 'node:net'
import ipaddr from 'ipaddr.js'
import { isLocalMachineAddress } from '../transport/addresses.ts'

/** All public IPv6 addresses are in this range (RFC 4291, 2.4). */
const globalUnicastRange = ipaddr.parseCIDR('2000::/3')

/** EC2's metadata service, which hands out the credentials of the instance's role. */
const metadataAddresses = ['169.254.169.254', 'fd00:ec2::254']

/** Resolves the URL's host. `privateAddress` is the first of its IP addresses that is private or local. */
export async function resolveGuardedHost(
  url: string,
): Promise<{ all: LookupAddress[]; privateAddress: string | undefined }> {
  const hostname = new URL(url).hostname.replace(/^\[|\]$/g, '')
  const all = await lookup(hostname, { all: true })

  return { all, privateAddress: all.map(({ address }) => address).find(isPrivateAddress) }
}

/** Makes a request connect to the addresses that were checked. A second DNS lookup could return different ones. */
export function createPinnedLookup(addresses: LookupAddress[]): LookupFunction {
  return (_host, _options, callback) => callback(null, addresses)
}

/** Throws if one of the addresses is the metadata service. This also applies where private addresses are allowed. */
export function rejectMetadataService(addresses: readonly LookupAddress[]): void {
  const found = addresses.find(({ address }) => metadataAddresses.includes(ipaddr.process(address).toString()))
  if (found !== undefined) throw new Error(`${found.address} is the cloud's metadata service`)
}

export function isPrivateAddress(address: string): boolean {
  const parsed = ipaddr.process(address)
  if (parsed.kind() === 'ipv6' && !parsed.match(globalUnicastRange)) return true

  return parsed.range() !== 'unicast' || isLocalMachineAddress(parsed.toString())
}
