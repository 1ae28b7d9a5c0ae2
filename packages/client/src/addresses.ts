import { isIPv4 } from 'node:net'
import { networkInterfaces } from 'node:os'

/** The names of network interfaces for containers, virtual machines and VPNs. Other machines nearby cannot use them. */
const inside = /^(docker|br-|veth|virbr|vmnet|vboxnet|cni|podman|tun|tap|utun|wg|tailscale|vEthernet)/

/** An address that a machine gives itself when no network has given it one. */
const unassigned = /^169\.254\./
const anyAddress = ['0.0.0.0', '::']

/** The URLs at which other machines can reach a server, the most likely first. Without a network, returns a local URL. */
export function getNetworkUrls(host: string, port: number, isSecure: boolean): string[] {
  const found = anyAddress.includes(host) ? ownAddresses() : [host]
  const scheme = isSecure ? 'https' : 'http'
  return (found.length > 0 ? found : ['127.0.0.1']).map(
    address => new URL(`${scheme}://${address.includes(':') ? `[${address}]` : address}:${port}`).origin,
  )
}

function ownAddresses(): string[] {
  return Object.entries(networkInterfaces())
    .filter(([name]) => !inside.test(name))
    .flatMap(([, addresses = []]) => addresses)
    .filter(({ family, internal, address }) => family === 'IPv4' && !internal && !unassigned.test(address))
    .map(({ address }) => address)
}

/** Whether `host` is this machine: `localhost`, or one of its own IP addresses. */
export function isLocalMachineAddress(host: string): boolean {
  const address = host.replace(/^\[(.*)\]$/, '$1')
  if (address === 'localhost' || (isIPv4(address) && address.startsWith('127.'))) return true
  return Object.values(networkInterfaces()).some(own => own?.some(each => each.address === address))
}
