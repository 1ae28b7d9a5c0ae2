import { FrontendClient, getNetworkUrls, Requester } from '@bazaar/client'
import {
  type Cluster,
  type ClusterSettings,
  describeService,
  formatShopCommand,
  hasClusterEntries,
  readStoredAdminToken,
} from '@bazaar/cluster'
import { isLoopbackHost, maxGracePeriodSeconds, pollUntil } from '@bazaar/contract'
import type { SkippedProduct } from '@bazaar/products'
import {
  describePause,
  fetchShopInfo,
  fetchShopSummary,
  formatCurl,
  formatTokenExpression,
} from '../shop/shop-summary.ts'
import { fetchWaitingHint, majorityHint, watchForLostMajority } from '../shop/waiting-node.ts'
import { createLocalSignInLink, isStdoutJournal } from '../sign-in/create-link.ts'
import { findUnitByPid } from '../systemd/unit-state.ts'
import { isDetached } from './detach.ts'
import { describeUnsharedOrderAccess } from './order-access.ts'
import { describeSeedChanges } from './seed-changes.ts'

/** How long the banner waits for the frontend to load the shop's records. That usually takes milliseconds. */
const summaryTimeoutMs = 30_000

const moveHint = 'to move an existing shop here, give each node a copy of its data directory'

type BannerOptions = Pick<
  ClusterSettings,
  'host' | 'isClassroom' | 'adminToken' | 'tlsCert' | 'products' | 'machine' | 'publicUrl' | 'currency'
> & { skippedProducts: readonly SkippedProduct[] }

/**
 * Prints how to use the shop and how to stop it. Scripts wait for the `ready` line. A cluster node may
 * first print only `waiting`. It then prints the full banner once the shop is ready, unless `signal` has aborted.
 */
export async function printStartupBanner(cluster: Cluster, options: BannerOptions, signal: AbortSignal): Promise<void> {
  const { url, data: dataDirectory, waitingReason } = cluster
  const isNode = options.machine !== ''
  const waitingHint = waitingReason !== null ? await fetchWaitingHint(cluster) : null
  if (options.products?.length && waitingReason === null) {
    const lines = await describeSeedChanges(cluster, options.skippedProducts, isNode)
    for (const line of lines) console.log(`  products: ${line}`)
  }

  if (options.isClassroom) await printClassroomBanner(cluster, options)
  else if (waitingReason === null) await printShopBanner(cluster, options)
  else console.log(`waiting ${url}\n  ${waitingReason}\n  ${waitingHint}`)

  // After a power failure, for example, the other nodes may have newer orders, which a copy would replace.
  if (waitingHint === majorityHint && !(await hasClusterEntries(dataDirectory))) console.log(`  ${moveHint}`)

  const orderAccessWarning = await describeUnsharedOrderAccess(dataDirectory, waitingReason === null)
  if (orderAccessWarning !== null) console.log(`  note:  ${orderAccessWarning}`)

  console.log(`  stop:  ${describeHowToStop(dataDirectory)}`)
  if (waitingHint === null) return

  // Failing to print the second banner must not stop the shop.
  void printBannerWhenReady(cluster, options, waitingHint, signal).catch(error => console.log(error.message))
}

async function printBannerWhenReady(
  cluster: Cluster,
  options: BannerOptions,
  shownHint: string,
  signal: AbortSignal,
): Promise<void> {
  const waiting = new AbortController()
  const isWaitOver = async () => signal.aborted || (await cluster.readiness()).state === 'ready'
  await Promise.all([
    pollUntil(isWaitOver, Number.POSITIVE_INFINITY).finally(() => waiting.abort()),
    watchForLostMajority(cluster, shownHint, waiting.signal),
  ])

  if (!signal.aborted) await printStartupBanner({ ...cluster, waitingReason: null }, options, signal)
}

function describeHowToStop(dataDirectory: string): string {
  const unit = findUnitByPid(process.pid)
  if (unit !== null) return describeService(unit).stopCommand
  return isDetached ? formatShopCommand(dataDirectory, 'down') : 'Ctrl-C'
}

async function printShopBanner(cluster: Cluster, options: BannerOptions): Promise<void> {
  const { url } = cluster
  const tokenFile = `${cluster.data}/admin-token`
  const isTokenFromEnv = options.adminToken !== ''
  const tokenExpression = formatTokenExpression(cluster.data, isTokenFromEnv)

  // The file is read again, because another node may have renewed the token while this one was waiting.
  const adminToken = options.adminToken || readStoredAdminToken(cluster.data) || cluster.adminToken
  const product = await fetchFirstProduct(url, adminToken)
  const summary = await pollUntil(() => fetchShopSummary(url, summaryTimeoutMs), summaryTimeoutMs)
  const { hasStore = false, orders = cluster.orders, isPaused = false, currency } = summary ?? {}

  console.log(`ready ${url}`)

  // This link signs in as the owner, so keep it out of logs that other people may read.
  if (process.stdout.isTTY) await printOwnerLink('  admin: ', cluster)

  if (hasStore) {
    console.log(`  store: ${options.publicUrl || url}`)
  } else if (product === undefined) {
    console.log('  sell:  no products yet; add some with --products FILE or in the admin')
  } else {
    const isPublic = orders === 'open' || (orders === 'samples' && product.isSample)
    const order = { name: product.name, quantity: 1, type: 'buy' }
    console.log(`  buy:   ${formatCurl(`${url}/orders`, isPublic ? null : tokenExpression, order)}`)
  }

  console.log(`  token: in ${isTokenFromEnv ? 'ADMIN_TOKEN' : tokenFile}`)
  console.log(`  login: ${formatShopCommand(cluster.data, 'login')}`)
  if (orders === 'open' && !hasStore && (options.publicUrl !== '' || !isLoopbackHost(options.host))) {
    console.log('  open:  anyone who can reach this port can place orders; use --orders token to require a token')
  }

  if (options.currency !== '' && currency !== undefined && currency !== options.currency) {
    const reason = hasStore ? 'the online store uses it' : 'the shop has orders in it'
    console.log(`  note:  --currency ${options.currency} is refused; the currency stays ${currency}, because ${reason}`)
  }

  if (isPaused) for (const line of describePause(url, tokenExpression)) console.log(`  ${line}`)
}

async function printClassroomBanner(cluster: Cluster, { host, tlsCert, publicUrl }: BannerOptions): Promise<void> {
  const { url } = cluster
  const networkUrls = getNetworkUrls(host, Number(new URL(url).port), tlsCert !== '')
  const [phoneUrl, ...otherUrls] = publicUrl === '' ? networkUrls : [publicUrl]
  const alternatives = otherUrls.length === 0 ? '' : `, or ${otherUrls.join(', ')}; choose one with --host`

  console.log(`ready ${url}`)
  if (isStdoutJournal()) {
    console.log(`  wall:   for a link to the projector view, run: ${formatShopCommand(cluster.data, 'login')}`)
  } else {
    console.log(`  wall:   ${url}/class#code=${await createProjectorCode(cluster)}`)
    console.log('          the projector view; this link works once and allows killing processes')
  }

  console.log(`  phones: ${phoneUrl}${alternatives}`)
  if (process.stdout.isTTY) await printOwnerLink('  admin:  ', cluster)
}

/** This link lasts as long as a link can, because the terminal may stay open for days before anyone looks at it. */
async function printOwnerLink(label: string, { data: dataDirectory }: Cluster): Promise<void> {
  const options = { isRoutine: true, validForSeconds: maxGracePeriodSeconds, includesProjector: false }
  const { url, notes } = await createLocalSignInLink(dataDirectory, options)

  console.log(label + url)
  for (const note of notes) console.log(' '.repeat(label.length) + note)
}

async function fetchFirstProduct(url: string, token: string): Promise<{ name: string; isSample: boolean } | undefined> {
  const frontend = new FrontendClient(url, 1)
  const requester = new Requester(url, 1)
  const [page, { samples }] = await Promise.all([
    frontend.listProducts({ limit: 1 }, { token }).finally(() => frontend.close()),
    fetchShopInfo(requester).finally(() => requester.close()),
  ])

  const name = page.data[0]?.name
  return name === undefined ? undefined : { name, isSample: samples.includes(name) }
}

/** Creates a one-time sign-in code for the projector view, which the API calls `wall`. */
async function createProjectorCode({ url, adminToken }: Cluster): Promise<string> {
  const frontend = new FrontendClient(url, 1)
  const invitation = { validFor: maxGracePeriodSeconds, wall: true }
  const { code } = await frontend.createInvitation(invitation, { token: adminToken }).finally(() => frontend.close())
  return code
}
