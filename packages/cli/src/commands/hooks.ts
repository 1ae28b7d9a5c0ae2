import { randomBytes, randomUUID } from 'node:crypto'
import { resolveGuardedHost } from '@bazaar/client/address-guard'
import { isShopRunning } from '@bazaar/cluster'
import { isPasswordMisread, parseUrlWithCredentials, pollUntil, redactUrl, urlEncodingAdvice } from '@bazaar/contract'
import {
  hashWebhookUrl,
  type LocalWebhooks,
  readLocalWebhooks,
  type StoredWebhook,
  stripUrlCredentials,
  updateLocalWebhooks,
} from '@bazaar/data-directory'
import {
  booleanOption,
  CommandLineError,
  dataOption,
  defineCommand,
  enterDataDirectory,
  parseAction,
  parseIntegerOption,
  stringOption,
} from '@bazaar/terminal'
import { assertShopExists, withShopConnection } from '../shop/shop-connection.ts'
import { confirmShop, describeShopPause, findShopPause } from '../shop/shop-pause.ts'

/** Each webhook reads the order log separately, which costs a replica CPU time. */
const maxWebhooks = 16

/** How long to wait for a running shop to write a change to its records. It outlasts a leader election. */
const sharingTimeoutMs = 15_000

export const hooksCommand = defineCommand({
  meta: {
    name: 'hooks',
    description:
      'Manage webhooks, which receive every order change.\n\n' +
      '  list    show each webhook and whether its deliveries are stuck\n' +
      '  add     add a webhook and print its signing secret (or use HOOK_SECRET)\n' +
      '  resume  retry now, even if the webhook has stopped; also unpauses a restored\n          or copied shop that has no online store\n' +
      '  remove  remove a webhook',
  },
  args: {
    action: { type: 'positional', optional: true, description: 'list (default), add, resume, or remove' },
    url: {
      type: 'positional',
      optional: true,
      description: 'URL of the webhook endpoint, or its ID from bazaar hooks list',
    },
    after: stringOption('POSITION', 'with add or resume: send the events after this position; 0 sends all'),
    yes: booleanOption('with add: allow http:// and private network addresses'),
    ...dataOption,
  },
  async run({ args }) {
    const action = parseAction(args.action ?? 'list', ['list', 'add', 'resume', 'remove'])
    const dataDirectory = enterDataDirectory(args.data)
    if (action === 'list') return listWebhooks(dataDirectory)
    if (action === 'remove') return removeWebhook(dataDirectory, args.url)

    const after = args.after === undefined ? null : parseIntegerOption('after', args.after, 0, Number.MAX_SAFE_INTEGER)
    if (action === 'resume') return resume(dataDirectory, args.url, after)

    await addWebhook(dataDirectory, parseWebhookUrl(args.url), { after, allowUnsafeUrl: args.yes })
  },
})

function parseWebhookUrl(text: string | undefined): string {
  if (text === undefined || !/^\s*https?:\/\//i.test(text)) {
    throw new CommandLineError(`URL must begin with https://, got ${redactUrl(text ?? 'none')}`)
  }

  const url = parseUrlWithCredentials(text)
  if (url !== null) return url.href

  const advice = text.includes('@') ? urlEncodingAdvice : 'check its host and port'
  throw new CommandLineError(`can't read the URL ${redactUrl(text)}; ${advice}`)
}

/** Leaves out the credentials, even if the stored URL has them in place of the host and path. */
function formatWebhookUrl(url: string): string {
  return isPasswordMisread(new URL(url)) ? redactUrl(url) : stripUrlCredentials(url)
}

async function listWebhooks(dataDirectory: string): Promise<void> {
  assertShopExists(dataDirectory, 'webhooks')

  const pause = await findShopPause(dataDirectory)
  const { webhooks, locked } = await readLocalWebhooks(dataDirectory)
  const lines = [...webhooks.map(describeWebhook), ...locked.map(describeLockedWebhook)]

  console.log(lines.length === 0 ? 'no webhooks' : lines.join('\n'))
  if (pause !== null) console.log(`\n${describeShopPause(pause)}`)
}

function describeLockedWebhook({ id, after }: LocalWebhooks['locked'][number]): string {
  return [
    `${id}: locked after position ${after}, because its URL and secret were encrypted with another owner's token`,
    '  Start the shop with that token in ADMIN_TOKEN (on AWS, see --admin-token), or replace the webhook:',
    `    bazaar hooks add URL --after ${after}`,
    `    bazaar hooks remove ${id}`,
  ].join('\n')
}

function describeWebhook(webhook: StoredWebhook): string {
  const summary = `${formatWebhookUrl(webhook.url)}: ${describeDelivery(webhook)}`
  return [summary, ...listWebhookHints(webhook)].join('\n  ')
}

function describeDelivery({ after, stuck }: StoredWebhook): string {
  if (stuck === undefined) return `sent up to position ${after}`

  const { position, order, since, attempts, reason, isStopped } = stuck
  const details = `at position ${position} (order ${order}) since ${new Date(since).toISOString()}`
  return `${isStopped ? 'stopped' : 'stuck'} ${details}; attempt ${attempts}: ${reason}`
}

function listWebhookHints({ id, url, after, stuck }: StoredWebhook): string[] {
  if (stuck === undefined) return []

  const parsedUrl = new URL(url)
  const isPasswordRejected = parsedUrl.password !== '' && stuck.reason === 'answered 401'
  const resumeHint = stuck.isStopped ? ['No events were lost. Send them with: bazaar hooks resume URL'] : []
  if (!isPasswordRejected && !isPasswordMisread(parsedUrl)) return resumeHint

  return [
    ...resumeHint,
    `The URL's password may be wrong; ${urlEncodingAdvice}. To replace the webhook, run:`,
    `  bazaar hooks remove ${id}`,
    `  bazaar hooks add 'URL' --after ${after}`,
  ]
}

async function addWebhook(
  dataDirectory: string,
  url: string,
  { after, allowUnsafeUrl }: { after: number | null; allowUnsafeUrl: boolean },
): Promise<void> {
  const secret = process.env.HOOK_SECRET || `whsec_${randomBytes(32).toString('base64')}`
  if (!/^whsec_[\w+/]{32,86}={0,2}$/.test(secret)) {
    throw new CommandLineError('HOOK_SECRET must be whsec_ followed by 24 to 64 bytes in Base64')
  }
  if (!allowUnsafeUrl) await assertPublicHttpsUrl(url)

  const id = randomUUID()
  await withShopConnection(dataDirectory, async ({ client }) => {
    const { next: currentPosition } = await client.listOrderEvents()

    await updateLocalWebhooks(dataDirectory, ({ webhooks }) => {
      if (webhooks.some(webhook => hasUrl(webhook, url))) {
        throw new CommandLineError(`a webhook for ${formatWebhookUrl(url)} already exists`)
      }
      if (webhooks.length >= maxWebhooks) throw new CommandLineError(`a shop can have at most ${maxWebhooks} webhooks`)

      webhooks.push({
        id,
        url,
        secret,
        edition: id,
        addedAt: Date.now(),
        mayBeInside: allowUnsafeUrl,
        after: after ?? currentPosition,
      })
    })
  })

  console.log(secret)
  if (process.stdout.isTTY) console.error('Use this secret to verify webhook signatures.')

  await waitUntilShared(dataDirectory, ({ webhooks }) =>
    webhooks.some(webhook => webhook.id === id && webhook.isShared),
  )
}

/** Waits until a change is in the shop's records, where it survives the loss of this server. Warns if it isn't. */
async function waitUntilShared(
  dataDirectory: string,
  isShared: (local: LocalWebhooks) => boolean,
  timeoutMs = sharingTimeoutMs,
): Promise<void> {
  const isRunning = await isShopRunning(dataDirectory)
  const isWaitOver = async () => {
    const local = await readLocalWebhooks(dataDirectory)
    return isShared(local) || local.isSharingDelayed
  }
  if (isRunning) await pollUntil(isWaitOver, timeoutMs)
  if (isShared(await readLocalWebhooks(dataDirectory))) return

  const when = isRunning ? 'later, as soon as the shop can save it' : 'when the shop starts'
  console.error(`bazaar: the change applies on this server now, and will be shared with any others ${when}`)
}

/** A webhook without `addedAt` isn't shared until the shop has other records, so waiting for that may be in vain. */
function getSharingTimeoutMs({ addedAt, isShared }: Pick<StoredWebhook, 'addedAt' | 'isShared'>): number {
  return addedAt === undefined && !isShared ? 0 : sharingTimeoutMs
}

async function assertPublicHttpsUrl(url: string): Promise<void> {
  // A host that doesn't resolve yet is only a warning, because the shop checks it again when it delivers.
  const host = await resolveGuardedHost(url).catch(error =>
    console.error(`bazaar: can't resolve the host right now: ${error.message}`),
  )
  if (host?.privateAddress) {
    throw new CommandLineError(`${host.privateAddress} is a private network address; rerun with --yes to allow it`)
  }
  if (url.startsWith('http:')) {
    throw new CommandLineError("http:// isn't encrypted; use https://, or rerun with --yes to allow it")
  }
}

/** Resumes a webhook, a paused shop, or both. */
async function resume(dataDirectory: string, urlText: string | undefined, after: number | null): Promise<void> {
  const pause = await findShopPause(dataDirectory)
  const isForShopOnly = pause !== null && urlText === undefined && after === null

  // A paused shop starts sending events as soon as it's confirmed. So the webhook's position is moved before that, or
  // the shop would send the events that `--after` is meant to skip.
  if (!isForShopOnly) await resumeWebhook(dataDirectory, urlText, after)
  if (pause === null) return

  // Confirming a shop with a store lets it move money, which is more than this command should decide.
  if (!pause.isRunning || pause.hasStore) throw new CommandLineError(describeShopPause(pause))

  await confirmShop(dataDirectory)
  console.log('confirmed that this is the real shop; it is no longer paused, and calls all of its webhooks')
}

async function resumeWebhook(dataDirectory: string, urlOrId: string | undefined, after: number | null): Promise<void> {
  const { id, position, timeoutMs } = await updateLocalWebhooks(dataDirectory, ({ webhooks }) => {
    const webhook = requireWebhook(webhooks, urlOrId)
    const resumedAt = Math.max(Date.now(), (webhook.resumedAt ?? 0) + 1)
    const timeoutMs = getSharingTimeoutMs(webhook)

    // A new edition makes the running shop restart delivery.
    Object.assign(webhook, { edition: randomUUID(), resumedAt, stuck: undefined, isShared: false })
    if (after !== null) Object.assign(webhook, { after, afterAt: undefined })
    return { id: webhook.id, position: webhook.after, timeoutMs }
  })

  console.log(`resuming after position ${position}`)

  const isShared = ({ webhooks }: LocalWebhooks) => webhooks.every(webhook => webhook.id !== id || webhook.isShared)
  await waitUntilShared(dataDirectory, isShared, timeoutMs)
}

async function removeWebhook(dataDirectory: string, urlOrId: string | undefined): Promise<void> {
  const removed = await updateLocalWebhooks(dataDirectory, local => {
    const locked = local.locked.find(({ id }) => id === urlOrId)
    if (locked !== undefined) {
      local.locked.splice(local.locked.indexOf(locked), 1)
      local.removals.push({ id: locked.id })
      return { ...locked, isShared: true }
    }

    const webhook = requireWebhook(local.webhooks, urlOrId)
    local.webhooks.splice(local.webhooks.indexOf(webhook), 1)
    local.removals.push({ id: webhook.id, urlHash: hashWebhookUrl(webhook.url) })
    return webhook
  })

  console.log(`removed after position ${removed.after}`)

  const isShared = ({ removals }: LocalWebhooks) =>
    removals.some(removal => removal.id === removed.id && removal.isShared)
  await waitUntilShared(dataDirectory, isShared, getSharingTimeoutMs(removed))
}

function requireWebhook(webhooks: readonly StoredWebhook[], urlOrId: string | undefined): StoredWebhook {
  // A URL may be stored as the standard parser reads it, even if that misreads the password.
  const storedUrl = URL.parse(urlOrId ?? '')?.href
  const exactMatch = webhooks.find(({ id, url }) => id === urlOrId || url === storedUrl)
  if (exactMatch !== undefined) return exactMatch

  const url = parseWebhookUrl(urlOrId)
  const webhook = webhooks.find(candidate => hasUrl(candidate, url))
  if (webhook !== undefined) return webhook
  throw new CommandLineError(`no webhook for ${formatWebhookUrl(url)}; list them with: bazaar hooks`)
}

function hasUrl(webhook: StoredWebhook, url: string): boolean {
  return stripUrlCredentials(webhook.url) === stripUrlCredentials(url)
}
