import { CatalogClient, FrontendClient, getNetworkUrls, Requester } from '@bazaar/client'
import {
  type Cluster,
  type ClusterSettings,
  formatShopCommand,
  getServiceName,
  type SupervisorNotice,
  shellQuote,
} from '@bazaar/cluster'
import { maxGracePeriodSeconds, maxProducts, pollUntil, type SeedChanges } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { formatTruncatedList, quoteValue } from '@bazaar/products'
import { findUnitByPid } from '../commands/service.ts'
import { isDetached } from './detach.ts'

/** How many crashes of a process are reported. Reporting resumes once the process has run for `quietAfterMs`. */
const deathsTold = 3
const quietAfterMs = 60_000

const whenMachinesOpen =
  'the shop opens when most machines run; a new shop, or a machine with an empty folder, needs all of them once\n' +
  '  to bring an existing shop here, give each machine a copy of its data folder'

type Options = Pick<ClusterSettings, 'host' | 'isClassroom' | 'adminToken' | 'tlsCert' | 'products' | 'machine'>

/** Prints the start-up message, which says how to use the shop and how to stop it. */
export async function printStartupBanner(cluster: Cluster, options: Options): Promise<void> {
  const { url, data, standbyReason } = cluster
  if (options.products?.length && standbyReason === null) {
    for (const line of await listChangeLines(cluster)) console.log(`  products: ${line}`)
  }

  if (options.isClassroom) await greetClass(cluster, options)
  else if (standbyReason === null) await greetSeller(cluster, options)
  else if (options.machine === '') console.log(`standby ${url}\n  ${standbyReason}`)
  else console.log(`waiting ${url}\n  ${standbyReason}\n  ${whenMachinesOpen}`)

  const unit = findUnitByPid(process.pid)
  const stop = isDetached ? formatShopCommand(data, 'down') : 'Ctrl-C'
  console.log(`  stop:  ${unit === null ? stop : `systemctl stop ${unit}`}`)
}

/** A shop on several machines first prints only "waiting". This prints the full start-up message once the shop is ready. */
export async function printBannerWhenReady(cluster: Cluster, options: Options, signal: AbortSignal): Promise<void> {
  await pollUntil(async () => signal.aborted || (await cluster.readiness()).state === 'ready', Number.POSITIVE_INFINITY)
  // An error is only printed: a failed start-up message must not stop the shop.
  if (!signal.aborted)
    await printStartupBanner({ ...cluster, standbyReason: null }, options).catch(error => console.log(error.message))
}

async function greetSeller(cluster: Cluster, options: Options): Promise<void> {
  const { url, data, adminToken, orders } = cluster
  const frontend = new FrontendClient(url, 1)
  const headers = { authorization: `Bearer ${adminToken}` }
  const [product] = await frontend.products({ headers, limit: 1 }).finally(() => frontend.close())
  const order = JSON.stringify({ name: product?.name, quantity: 1, type: 'buy' })

  // `-k` makes curl skip the certificate check: the certificate is for the shop's domain, not for this URL.
  const trust = url.startsWith('https:') ? '-k ' : ''
  console.log(`ready ${url}`)

  // Whoever opens this link is signed in as the owner. So the link must not get into a log, which others may read.
  if (process.stdout.isTTY) console.log(`  page:  ${url}/#code=${await linkCode(cluster)}`)
  const isChosen = options.adminToken !== ''
  const token = isChosen ? '$ADMIN_TOKEN' : `$(cat ${shellQuote(`${data}/admin-token`)})`
  const signIn = orders === 'open' ? '' : ` -H "authorization: Bearer ${token}"`
  const requester = new Requester(url, 1)
  type Facts = { data: { hasStore: boolean } }
  const { hasStore } = (await requester.get<Facts>('/page/shop').finally(() => requester.close())).data

  if (hasStore) console.log(`  store: ${url}`)
  else if (product === undefined) console.log('  sell:  nothing yet; add products with --products FILE, or on the page')
  else console.log(`  buy:   curl ${trust}${shellQuote(`${url}/orders`)}${signIn} -d ${shellQuote(order)}`)

  console.log(`  admin: the token is ${isChosen ? 'ADMIN_TOKEN' : `in ${data}/admin-token`}`)
  if (orders === 'open' && !hasStore && !isLoopback(options.host)) {
    console.log('  open:  everybody who reaches this port can order; with --orders token, customers need a token')
  }
}

export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || host.startsWith('127.')
}

async function greetClass(cluster: Cluster, { host, tlsCert }: Options): Promise<void> {
  const { url } = cluster
  const [phones, ...others] = getNetworkUrls(host, Number(new URL(url).port), tlsCert !== '')
  console.log(`ready ${url}`)
  console.log(`  wall:   ${url}/class#code=${await linkCode(cluster, { wall: true })}`)
  console.log('          for the projector; this link works once, and lets its user kill processes')
  console.log(`  phones: ${phones}${others.length === 0 ? '' : `, or ${others.join(', ')}; --host chooses one`}`)
  if (process.stdout.isTTY) console.log(`  page:   ${url}/shop#code=${await linkCode(cluster)}`)
}

/** Creates a one-time sign-in code for the owner or, with `wall`, for the classroom projector page. */
async function linkCode({ url, adminToken }: Cluster, { wall = false } = {}): Promise<string> {
  const requester = new Requester(url, 1)
  const headers = { authorization: `Bearer ${adminToken}` }
  const body = JSON.stringify({ validFor: maxGracePeriodSeconds, wall })
  const answer = await requester.call('POST', '/invitations', body, { headers }).finally(() => requester.close())

  return (answer.body as { data: { code: string } }).data.code
}

/** Returns a function that turns an event, such as a crash, into a message. Repeated crashes of one process give null. */
export function createEventFormatter(): (notice: SupervisorNotice, nowMs: number) => string | null {
  const deaths = new Map<string, { count: number; lastMs: number }>()

  const deathsOf = (name: string, nowMs: number) => {
    const known = deaths.get(name)
    return known === undefined || nowMs - known.lastMs > quietAfterMs ? 0 : known.count
  }

  return (notice, nowMs) => {
    const { name } = notice
    if (notice.type === 'machine') return `machine ${name} ${notice.news}`
    if (notice.type === 'leader') return `${name} leads (term ${notice.term})`
    if (notice.type === 'up') return deathsOf(name, nowMs) <= deathsTold ? `${name} is back (pid ${notice.pid})` : null

    const count = deathsOf(name, nowMs) + 1
    deaths.set(name, { count, lastMs: nowMs })
    if (count > deathsTold) return null

    const { how, restartInMs, lastError, log } = notice
    const said = lastError === '' ? '' : `; it said: ${lastError}`
    if (count === deathsTold) return `${name} ${how} again and will be kept trying; its log is ${log}${said}`

    return `${name} ${how}; started again${restartInMs === 0 ? '' : ` in ${restartInMs} ms`}${said}`
  }
}

/** Describes what the `--products` file changed in the shop at start-up, one line for each kind of change. */
async function listChangeLines({ data, status }: Cluster): Promise<string[]> {
  const catalogs = (await status()).processes.filter(({ name }) => getServiceName(name) === 'catalog')
  const answers = catalogs.map(async ({ name }) => {
    const client = new CatalogClient(socketPath(data, name))
    return client.listChanges().finally(() => client.close())
  })
  const changes = (await Promise.allSettled(answers)).flatMap(each => (each.status === 'fulfilled' ? each.value : []))

  // Every catalog process imports the product file, but only the fastest finds changes to make. So use the longest list.
  const sizeOf = ({ added, repriced }: SeedChanges) => added.length + repriced.length
  const [largest] = changes.toSorted((one, other) => sizeOf(other) - sizeOf(one))
  if (largest === undefined) return []

  const { added, repriced, overruled, unlisted, refused = [] } = largest
  const kinds: [string, string[]][] = [
    [`not taken, as a shop has at most ${maxProducts} products`, refused.map(quoteValue)],
    ['new', added.map(quoteValue)],
    ['new prices', repriced.map(({ name, from, to }) => `${quoteValue(name)} ${from} → ${to}`)],
    [
      'prices set since by hand, which stay',
      overruled.map(({ name, price, listed }) => `${quoteValue(name)} ${price}, not ${listed}`),
    ],
    ['still sold, though the file leaves them out', unlisted.map(quoteValue)],
  ]

  return kinds.flatMap(([kind, items]) => (items.length === 0 ? [] : `${kind}: ${formatTruncatedList(items)}`))
}
