import { renewAdminToken } from '@bazaar/cluster'
import {
  addToken,
  keepOldSecondsMax,
  ownerName,
  readLastUse,
  readTokens,
  removeToken,
  renewToken,
  type TokenRight,
  tokenRights,
} from '@bazaar/contract'
import { CommandLineError, defineCommand, option } from '../terminal/command.ts'
import { textTable } from '../terminal/format.ts'
import { choiceOption, dataOption, durationOption, enterDataFolder, listOption } from '../terminal/option-values.ts'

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
      description: `the name of the token; to renew the owner's token, use ${ownerName}`,
    },
    may: option('orders,stock,read', 'what a new token allows; every token may also read stock, sales and metrics'),
    keepOld: option('TIME', 'with renew: how long the old token still works'),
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

    const data = enterDataFolder(args.data)
    if (action === 'list') return console.log(await tableOf(data))

    const { name, may } = args
    if (name === undefined) throw new CommandLineError(`NAME is missing: bazaar token ${action} checkout`)
    if (action === 'add') {
      if (may === undefined) {
        throw new CommandLineError(`--may is missing: ${tokenRights.join(', ')}, or several of them`)
      }

      const rights = listOption('may', may, tokenRights.length, word =>
        choiceOption<TokenRight>('may', word, tokenRights),
      )
      return tell(await addToken(data, name, rights))
    }
    if (action === 'remove') return removeToken(data, name)

    const keepMs = args.keepOld === undefined ? 0 : durationOption('keep-old', args.keepOld, keepOldSecondsMax * 1000)
    if (name !== ownerName) return tell(await renewToken(data, name, Math.ceil(keepMs / 1000)))
    if (process.env.ADMIN_TOKEN) throw new CommandLineError('ADMIN_TOKEN is yours: start the shop with another one')
    if (keepMs > 0) throw new CommandLineError(`--keep-old cannot be used with ${ownerName}: the owner has one token`)

    tell(await renewAdminToken(data))
  },
})

function tell(token: string): void {
  console.log(token)
  if (process.stdout.isTTY) console.error('This is the token. It is not shown again.')
}

async function tableOf(data: string): Promise<string> {
  const [tokens, days] = await Promise.all([readTokens(data), readLastUse(data)])
  const rows = tokens.map(({ name, may, since }) => {
    return [name, may.join(', '), new Date(since).toISOString().slice(0, 10), days[name] ?? 'never']
  })
  const owner = [ownerName, 'everything', '–', '–']

  return textTable(['<name', '<may', '<since', '<last used'], [owner, ...rows])
}
