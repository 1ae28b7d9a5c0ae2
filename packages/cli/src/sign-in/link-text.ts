import { isLoopbackUrl } from '@bazaar/contract'
import { locateGuide } from '@bazaar/terminal'

/** How long a link works: long enough for a new domain to get its certificate, but not to be found in a scrollback. */
export const linkLifetimeMinutes = 60

/** A one-time link that signs a browser in as the owner. */
export interface SignInLink {
  url: string
  /** What the reader should know before opening the link. */
  notes: string[]
}

/** What is known about how a browser reaches the shop. No URL ends with a slash. */
export interface ShopLocation {
  /** The URL at which this command reached the shop. */
  url: string
  /** The value of `--public-url`. */
  publicUrl?: string | undefined
  /** The shop's own guess at its URL on the local network. */
  networkUrl?: string | undefined
  /** The URL that the shop's TLS certificate is valid for. */
  certificateUrl?: string | undefined
  isInContainer?: boolean
  isOverSsh?: boolean
  /** True if systemd units run the shop, as on EC2, where `networkUrl` has only the private IP address. */
  isDeployed?: boolean
}

const plainHttpWarning =
  'Warning: from another computer, this link travels over plain HTTP, so others on the network could take over your ' +
  `session. To set up HTTPS, see ${locateGuide('docs/operations/https.md')}`

/** Builds the link on the URL that is most likely to work in the owner's browser. */
export function buildSignInLink(code: string, location: ShopLocation): SignInLink {
  const { url, publicUrl, certificateUrl, networkUrl = url, isInContainer = false, isOverSsh = false } = location
  const knownUrl = publicUrl ?? certificateUrl
  const reachableUrl = knownUrl ?? networkUrl
  const isLocalOnly = isLoopbackUrl(reachableUrl)
  const { host, port } = new URL(url)

  // A container's own IP address is rarely reachable from a browser, but its published port is.
  const usesPublishedPort = isInContainer && knownUrl === undefined && !isLocalOnly && isLoopbackUrl(url)
  const notes: string[] = []

  if (usesPublishedPort) {
    notes.push(`If the container's port is published elsewhere, replace ${host} in the link, or set BAZAAR_PUBLIC_URL.`)
  }
  if (location.isDeployed && knownUrl === undefined) {
    notes.push("On AWS, replace the IP address in the link with the shop's public one, which the deployment printed.")
  }
  if (isOverSsh && isLocalOnly && knownUrl === undefined && port !== '') {
    notes.push(`Only this server can reach the shop. From your computer, connect with: ssh -L ${port}:${host} SERVER`)
  }
  if (isPlainHttpOverNetwork(reachableUrl)) notes.push(plainHttpWarning)

  // The admin is always at /shop, whereas / is the storefront once the shop has an online store.
  return { url: `${usesPublishedPort ? url : reachableUrl}/shop#code=${code}`, notes }
}

/** The lines that go before the link. */
export function introduceSignInLink({ notes }: SignInLink): string {
  const invitation = `Open this link to sign in as the owner. It works once and expires in ${linkLifetimeMinutes} minutes:`
  return [...notes, invitation].join('\n')
}

export function isPlainHttpOverNetwork(url: string): boolean {
  return url.startsWith('http:') && !isLoopbackUrl(url)
}
