import { isIP } from 'node:net'
import type { Service } from '@bazaar/service'
import fastifyPlugin from 'fastify-plugin'

/**
 * How many addresses at the end of the header are kept. Proxies append theirs, but a client can put thousands in front,
 * which would take milliseconds to parse before the rate limit applies.
 */
const maxForwardedAddresses = 32

/**
 * Some proxies add a port to each address in `X-Forwarded-For`. Fastify wouldn't recognize such an address as a trusted
 * CDN's, and would take the CDN for the customer. Register this before anything that reads `request.ip`.
 */
export const stripForwardedPorts = fastifyPlugin(async (app: Service) => {
  app.addHook('onRequest', ({ raw: { headers } }, _reply, done) => {
    const header = headers['x-forwarded-for']
    if (typeof header === 'string' && header.includes(':')) {
      const addresses = header.split(',').slice(-maxForwardedAddresses)
      headers['x-forwarded-for'] = addresses.map(address => stripPort(address.trim())).join(', ')
    }

    done()
  })
})

/** Removes the port and the brackets from an IP address. Returns any other text unchanged. */
export function stripPort(address: string): string {
  // Without brackets, the end of `2001:db8::7:443` could be a port too, but it's more likely part of the address.
  if (isIP(address) !== 0) return address

  const bareAddress = address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
  return isIP(bareAddress) === 0 ? address : bareAddress
}
