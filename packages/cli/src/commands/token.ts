import { existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { rotateAdminToken } from '@bazaar/cluster'
import { maxGracePeriodSeconds, ownerTokenName, type TokenPermission, tokenPermissions } from '@bazaar/contract'
import {
  addToken,
  readTokenChanges,
  readTokens,
  readTokenUsage,
  removeToken,
  rotateToken,
  socketPath,
} from '@bazaar/data-directory'
import { CommandLineError, defineCommand, stringOption } from '../terminal/command.ts'
import { alignLeft, formatTextTable } from '../terminal/format.ts'
import {
  dataOption,
  enterDataDirectory,
  parseChoiceOption,
  parseDurationOption,
  parseListOption,
} from '../terminal/options.ts'

const actions = ['add', 'list', 'remove', 'renew'] as const

/** How long the command waits for a running shop to pass a change on to its other servers, and how often it checks. */
const shareTimeoutMs = 2000
const sharePollIntervalMs = 20

/** A frontend has the number of its node. */
const frontendNames = Array.from({ length: 9 }, (_, index) => `frontend-${index + 1}`)

const backupNotice =
  'Save the new token, and keep the old one: only the old one unlocks the secrets in your existing backups.\n' +
  'A shop with secrets and nightly backups makes a new backup now, or when it starts. Otherwise, make one yourself.'

export const tokenCommand = defineCommand({
  meta: {
    name: 'token',
    description: 'Manage access tokens for staff and integrations.\nA running shop applies changes within a second.',
  },
  args: {
    action: { type: 'positional', description: actions.join(', ') },
    name: {
      type: 'positional',
      optional: true,
      description: `name of the token; use ${ownerTokenName} to renew the owner's token`,
    },
    may: stringOption(
      'orders,stock,read',
      'with add: permissions to grant; every token can also read stock, sales, and metrics',
    ),
    keepOld: stringOption('TIME', 'with renew: how long the old token keeps working'),
    ...dataOption,
  },
  async run({ args }) {
    const action = actions.find(candidate => candidate === args.action)
    if (action === undefined) {
      throw new CommandLineError(`unknown action ${JSON.stringify(args.action)}; expected one of ${actions.join(', ')}`)
    }
    if (action !== 'add' && args.may !== undefined) throw new CommandLineError(`--may cannot be used with ${action}`)
    if (action !== 'renew' && args.keepOld !== undefined) {
      throw new CommandLineError(`--keep-old cannot be used with ${action}`)
    }

    const dataDirectory = enterDataDirectory(args.data)
    if (action === 'list') return console.log(await formatTokenTable(dataDirectory))

    const { name } = args
    if (name === undefined) throw new CommandLineError(`NAME is required, for example: bazaar token ${action} checkout`)

    if (action === 'add') printToken(await addToken(dataDirectory, name, parsePermissions(args.may)))
    else if (action === 'renew') printToken(await renewToken(dataDirectory, name, args.keepOld))
    else await removeToken(dataDirectory, name)

    await waitUntilShared(dataDirectory)
  },
})

/** Lets a script use a new token on any server right away. A change that takes longer is shared later. */
async function waitUntilShared(dataDirectory: string): Promise<void> {
  if (!frontendNames.some(name => existsSync(socketPath(dataDirectory, name)))) return

  const deadline = performance.now() + shareTimeoutMs
  while (performance.now() < deadline && (await readTokenChanges(dataDirectory)).length > 0) {
    await sleep(sharePollIntervalMs)
  }
}

function parsePermissions(text: string | undefined): TokenPermission[] {
  if (text === undefined) throw new CommandLineError(`--may is required: one or more of ${tokenPermissions.join(', ')}`)
  return parseListOption('may', text, tokenPermissions.length, item => parseChoiceOption('may', item, tokenPermissions))
}

async function renewToken(dataDirectory: string, name: string, keepOld: string | undefined): Promise<string> {
  const gracePeriodMs =
    keepOld === undefined ? 0 : parseDurationOption('keep-old', keepOld, maxGracePeriodSeconds * 1000)
  if (name !== ownerTokenName) return rotateToken(dataDirectory, name, Math.ceil(gracePeriodMs / 1000))

  if (process.env.ADMIN_TOKEN) {
    throw new CommandLineError("the owner's token comes from ADMIN_TOKEN; restart the shop with a new value instead")
  }
  if (gracePeriodMs > 0) {
    throw new CommandLineError(`--keep-old cannot be used with ${ownerTokenName}: the owner can only have one token`)
  }

  const token = await rotateAdminToken(dataDirectory)
  console.error(backupNotice)
  return token
}

function printToken(token: string): void {
  console.log(token)
  if (process.stdout.isTTY) console.error("Copy this token now. It won't be shown again.")
}

async function formatTokenTable(dataDirectory: string): Promise<string> {
  const [tokens, lastUsedByName] = await Promise.all([readTokens(dataDirectory), readTokenUsage(dataDirectory)])
  const ownerRow = [ownerTokenName, 'everything', '–', '–']
  const rows = tokens.map(({ name, may, since }) => {
    const createdOn = new Date(since).toISOString().slice(0, 'YYYY-MM-DD'.length)
    return [name, may.join(', '), createdOn, lastUsedByName[name] ?? 'never']
  })

  return formatTextTable(
    [alignLeft('name'), alignLeft('may'), alignLeft('since'), alignLeft('last used')],
    [ownerRow, ...rows],
  )
}
