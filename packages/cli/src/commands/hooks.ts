import { randomBytes, randomUUID } from 'node:crypto'
import { resolveWebhookHost } from '@bazaar/client/webhook-host'
import { readWebhooks, type StoredWebhook, updateWebhooks } from '@bazaar/data-directory'
import { withShopConnection } from '../shop-connection.ts'
import { booleanOption, CommandLineError, defineCommand, stringOption } from '../terminal/command.ts'
import { dataOption, enterDataDirectory, parseChoiceOption, parseIntegerOption } from '../terminal/options.ts'

/** Each webhook reads the order log separately, which costs a replica CPU time. */
const maxWebhooks = 16

export const hooksCommand = defineCommand({
  meta: {
    name: 'hooks',
    description:
      'Manage webhooks, which receive every order change.\n\n' +
      '  list    show each webhook and whether its deliveries are stuck\n' +
      '  add     add a webhook and print its signing secret (or use HOOK_SECRET)\n' +
      '  resume  retry now, even if the webhook has stopped\n' +
      '  remove  remove a webhook',
  },
  args: {
    action: { type: 'positional', optional: true, description: 'list (default), add, resume, or remove' },
    url: { type: 'positional', optional: true, description: 'URL of the webhook endpoint' },
    after: stringOption('POSITION', 'with add or resume: send the events after this position; 0 sends all'),
    yes: booleanOption('with add: allow http:// and private network addresses'),
    ...dataOption,
  },
  async run({ args }) {
    const action = parseChoiceOption('action', args.action ?? 'list', ['list', 'add', 'resume', 'remove'])
    const dataDirectory = enterDataDirectory(args.data)
    if (action === 'list') return listWebhooks(dataDirectory)

    const url = parseWebhookUrl(args.url)
    const after = args.after === undefined ? null : parseIntegerOption('after', args.after, 0, Number.MAX_SAFE_INTEGER)

    if (action === 'add') await addWebhook(dataDirectory, url, { after, allowUnsafeUrl: args.yes })
    else if (action === 'resume') await resumeWebhook(dataDirectory, url, after)
    else await removeWebhook(dataDirectory, url)
  },
})

function parseWebhookUrl(text: string | undefined): string {
  const url = URL.parse(text ?? '')
  if (url?.protocol === 'https:' || url?.protocol === 'http:') return url.href
  throw new CommandLineError(`URL must begin with https://, got ${text ?? 'none'}`)
}

async function listWebhooks(dataDirectory: string): Promise<void> {
  const webhooks = await readWebhooks(dataDirectory)
  console.log(webhooks.length === 0 ? 'no webhooks' : webhooks.map(describeWebhook).join('\n'))
}

function describeWebhook({ url, after, stuck }: StoredWebhook): string {
  if (stuck === undefined) return `${stripCredentials(url)}: sent up to position ${after}`

  const { position, order, since, attempts, reason, isStopped } = stuck
  const state = isStopped ? 'stopped' : 'stuck'
  const details = `at position ${position} (order ${order}) since ${new Date(since).toISOString()}`
  const hint = isStopped ? '\n  No events were lost. Send them with: bazaar hooks resume URL' : ''

  return `${stripCredentials(url)}: ${state} ${details}; attempt ${attempts}: ${reason}${hint}`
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

  await withShopConnection(dataDirectory, async ({ requester }) => {
    const headers = { accept: 'application/json' }
    const { next: currentPosition } = await requester.get<{ next: number }>('/events?orders', { headers })

    await updateWebhooks(dataDirectory, webhooks => {
      if (webhooks.some(webhook => hasUrl(webhook, url))) {
        throw new CommandLineError(`a webhook for ${stripCredentials(url)} already exists`)
      }
      if (webhooks.length >= maxWebhooks) throw new CommandLineError(`a shop can have at most ${maxWebhooks} webhooks`)

      webhooks.push({
        url,
        secret,
        edition: randomUUID(),
        mayBeInside: allowUnsafeUrl,
        after: after ?? currentPosition,
      })
    })
  })

  console.log(secret)
  if (process.stdout.isTTY) console.error('Use this secret to verify webhook signatures.')
}

async function assertPublicHttpsUrl(url: string): Promise<void> {
  // A host that doesn't resolve yet is only a warning, because the shop checks it again when it delivers.
  const host = await resolveWebhookHost(url).catch(error =>
    console.error(`bazaar: can't resolve the host right now: ${error.message}`),
  )
  if (host?.privateAddress) {
    throw new CommandLineError(`${host.privateAddress} is a private network address; rerun with --yes to allow it`)
  }
  if (url.startsWith('http:')) {
    throw new CommandLineError("http:// isn't encrypted; use https://, or rerun with --yes to allow it")
  }
}

async function resumeWebhook(dataDirectory: string, url: string, after: number | null): Promise<void> {
  const position = await updateWebhooks(dataDirectory, webhooks => {
    const webhook = requireWebhook(webhooks, url)

    // A new edition makes the running shop restart delivery.
    Object.assign(webhook, { edition: randomUUID(), stuck: undefined })
    if (after !== null) Object.assign(webhook, { after, afterAt: undefined })
    return webhook.after
  })

  console.log(`resuming after position ${position}`)
}

async function removeWebhook(dataDirectory: string, url: string): Promise<void> {
  const position = await updateWebhooks(dataDirectory, webhooks => {
    const webhook = requireWebhook(webhooks, url)
    webhooks.splice(webhooks.indexOf(webhook), 1)
    return webhook.after
  })

  console.log(`removed after position ${position}`)
}

function requireWebhook(webhooks: readonly StoredWebhook[], url: string): StoredWebhook {
  const webhook = webhooks.find(candidate => hasUrl(candidate, url))
  if (webhook !== undefined) return webhook
  throw new CommandLineError(`no webhook for ${stripCredentials(url)}; list them with: bazaar hooks`)
}

function hasUrl(webhook: StoredWebhook, url: string): boolean {
  return stripCredentials(webhook.url) === stripCredentials(url)
}

function stripCredentials(url: string): string {
  return url.replace(/\/\/[^/]*@/, '//')
}
