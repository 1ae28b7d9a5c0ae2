import { randomBytes, randomUUID } from 'node:crypto'
import { resolveWebhookHost } from '@bazaar/client/webhook-host'
import { readWebhooks, type StoredWebhook, updateWebhooks } from '@bazaar/data-directory'
import { withShopConnection } from '../shop-connection.ts'
import { booleanOption, CommandLineError, defineCommand, stringOption } from '../terminal/command.ts'
import { dataOption, enterDataDirectory, parseChoiceOption, parseIntegerOption } from '../terminal/options.ts'

/** The maximum number of webhooks. Each webhook needs its own reader of the log, which costs a replica time. */
const hooksMax = 16

export const hooksCommand = defineCommand({
  meta: {
    name: 'hooks',
    description:
      'Shows the addresses to which the shop posts each change of an order, and what\n' +
      'is stuck. add prints the secret of the signatures, or takes it from HOOK_SECRET.\n' +
      'resume tries again at once, also after a hook has stopped.',
  },
  args: {
    action: { type: 'positional', optional: true, description: 'list, add, resume or remove' },
    url: { type: 'positional', optional: true, description: 'the address of the receiver' },
    after: stringOption('POSITION', 'with add or resume: send the changes after this position; 0 means all'),
    yes: booleanOption("with add: allow http://, and an address in this machine's own network"),
    ...dataOption,
  },
  async run({ args }) {
    const action = parseChoiceOption('action', args.action ?? 'list', ['list', 'add', 'resume', 'remove'])
    const data = enterDataDirectory(args.data)
    if (action === 'list') return console.log((await readWebhooks(data)).map(stateOf).join('\n') || 'no hooks')

    const { href: url = '', protocol = '' } = URL.parse(args.url ?? '') ?? {}
    if (!/^https?:$/.test(protocol)) {
      throw new CommandLineError(`URL must begin with https://, got ${args.url ?? 'none'}`)
    }

    const after = args.after === undefined ? null : parseIntegerOption('after', args.after, 0, Number.MAX_SAFE_INTEGER)
    if (action === 'add') return add(data, url, after, args.yes)

    const said = await updateWebhooks(data, hooks => {
      const hook = hooks.find(each => isAt(each, url))
      if (hook === undefined) {
        throw new CommandLineError(`there is no hook to ${shownUrl(url)}: bazaar hooks lists them`)
      }

      if (action === 'remove') {
        hooks.splice(hooks.indexOf(hook), 1)
      } else {
        Object.assign(
          hook,
          { edition: randomUUID(), stuck: undefined },
          after !== null && { after, afterAt: undefined },
        )
      }

      return `${action === 'remove' ? 'removed' : 'goes on'} after position ${hook.after}`
    })

    console.log(said)
  },
})

async function add(data: string, url: string, after: number | null, mayBeInside: boolean): Promise<void> {
  const secret = process.env.HOOK_SECRET || `whsec_${randomBytes(32).toString('base64')}`
  if (!/^whsec_[\w+/]{32,86}={0,2}$/.test(secret)) {
    throw new CommandLineError('HOOK_SECRET must be whsec_ and 24..64 bytes in base64')
  }

  if (!mayBeInside) {
    const found = await resolveWebhookHost(url).catch(error =>
      console.error(`bazaar: the host is not known now: ${error.message}`),
    )
    if (found?.privateAddress) {
      throw new CommandLineError(`${found.privateAddress} is in this machine's own network: add --yes if you mean it`)
    }
    if (url.startsWith('http:')) {
      throw new CommandLineError('others can read what goes to http://: use https://, or add --yes')
    }
  }

  await withShopConnection(data, async ({ requester }) => {
    const { next } = await requester.get<{ next: number }>('/events?orders', {
      headers: { accept: 'application/json' },
    })
    await updateWebhooks(data, hooks => {
      if (hooks.some(hook => isAt(hook, url))) throw new CommandLineError(`there is a hook to ${shownUrl(url)} already`)
      if (hooks.length >= hooksMax) throw new CommandLineError(`a shop may have at most ${hooksMax} hooks`)
      hooks.push({ url, secret, edition: randomUUID(), mayBeInside, after: after ?? next })
    })
  })

  console.log(secret)
  if (process.stdout.isTTY) console.error('The receiver checks the signatures with this secret.')
}

const shownUrl = (url: string): string => url.replace(/\/\/[^/]*@/, '//')
const isAt = (hook: StoredWebhook, url: string): boolean => shownUrl(hook.url) === shownUrl(url)

function stateOf({ url, after, stuck }: StoredWebhook): string {
  if (stuck === undefined) return `${shownUrl(url)}: sent up to position ${after}`
  const { position, order, since, attempts, reason, isStopped } = stuck
  const place = `at position ${position} (order ${order}) since ${new Date(since).toISOString()}`
  const cure = isStopped ? '\n  The changes are kept. bazaar hooks resume URL sends them.' : ''

  return `${shownUrl(url)}: ${isStopped ? 'stopped' : 'stuck'} ${place}; attempt ${attempts}: ${reason}${cure}`
}
