import { rotateAdminToken } from '@bazaar/cluster'
import { maxGracePeriodSeconds, ownerTokenName, type TokenPermission, tokenPermissions } from '@bazaar/contract'
import { addToken, readTokens, readTokenUsage, removeToken, rotateToken } from '@bazaar/data-directory'
import { CommandLineError, defineCommand, stringOption } from '../terminal/command.ts'
import { formatTextTable } from '../terminal/format.ts'
import {
  dataOption,
  enterDataDirectory,
  parseChoiceOption,
  parseDurationOption,
  parseListOption,
} from '../terminal/options.ts'

const actions = ['add', 'list', 'remove', 'renew'] as const

export const tokenCommand = defineCommand({
  meta: {
    name: 'token',
    description: 'Makes, lists, removes and renews tokens.\nA running shop notices each change within a second.',
  },
  args: {
    action: { type: 'positional', description: actions.join(', ') },
    name: {
      type: 'positional',
      optional: true,
      description: `the name of the token; to renew the owner's token, use ${ownerTokenName}`,
    },
    may: stringOption(
      'orders,stock,read',
      'what a new token allows; every token may also read stock, sales and metrics',
    ),
    keepOld: stringOption('TIME', 'with renew: how long the old token still works'),
    ...dataOption,
  },
  async run({ args }) {
    const action = actions.find(each => each === args.action)
    if (action === undefined) {
      throw new CommandLineError(`token takes ${actions.join(', ')}, got ${JSON.stringify(args.action)}`)
    }
    if (action !== 'add' && args.may !== undefined) throw new CommandLineError(`--may cannot be used with ${action}`)
    if (action !== 'renew' && args.keepOld !== undefined) {
      throw new CommandLineError(`--keep-old cannot be used with ${action}`)
    }

    const data = enterDataDirectory(args.data)
    if (action === 'list') return console.log(await tableOf(data))

    const { name, may } = args
    if (name === undefined) throw new CommandLineError(`NAME is missing: bazaar token ${action} checkout`)
    if (action === 'add') {
      if (may === undefined) {
        throw new CommandLineError(`--may is missing: ${tokenPermissions.join(', ')}, or several of them`)
      }

      const rights = parseListOption('may', may, tokenPermissions.length, word =>
        parseChoiceOption<TokenPermission>('may', word, tokenPermissions),
      )
      return tell(await addToken(data, name, rights))
    }
    if (action === 'remove') return removeToken(data, name)

    const keepMs =
      args.keepOld === undefined ? 0 : parseDurationOption('keep-old', args.keepOld, maxGracePeriodSeconds * 1000)
    if (name !== ownerTokenName) return tell(await rotateToken(data, name, Math.ceil(keepMs / 1000)))
    if (process.env.ADMIN_TOKEN) throw new CommandLineError('ADMIN_TOKEN is yours: start the shop with another one')
    if (keepMs > 0)
      throw new CommandLineError(`--keep-old cannot be used with ${ownerTokenName}: the owner has one token`)

    tell(await rotateAdminToken(data))
  },
})

function tell(token: string): void {
  console.log(token)
  if (process.stdout.isTTY) console.error('This is the token. It is not shown again.')
}

async function tableOf(data: string): Promise<string> {
  const [tokens, days] = await Promise.all([readTokens(data), readTokenUsage(data)])
  const rows = tokens.map(({ name, may, since }) => {
    return [name, may.join(', '), new Date(since).toISOString().slice(0, 10), days[name] ?? 'never']
  })
  const owner = [ownerTokenName, 'everything', '–', '–']

  return formatTextTable(['<name', '<may', '<since', '<last used'], [owner, ...rows])
}
