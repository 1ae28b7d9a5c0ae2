import {
  booleanOption,
  CommandLineError,
  formatHelpTable,
  parseArguments,
  parseIntegerOption,
  stringOption,
} from '@bazaar/cli/terminal'
import { toFlagName } from '@bazaar/contract'
import { type ContextKey, contextKeyDescriptions } from '../settings.ts'

export type DeployOptions = ReturnType<typeof parseDeployOptions>

const commands = {
  deploy: ['(none)', 'deploy this commit, and wait until the shop is open'],
  status: ['status', 'show the machine, its volume and its processes'],
  logs: ['logs', 'show the console of the machine'],
  update: ['update [COMMIT]', 'run another commit on the machine; all orders stay'],
  backup: ['backup', 'make a snapshot of the volume with the orders'],
  restore: ['restore SNAPSHOT', 'make a new machine with the orders of a snapshot'],
  destroy: ['destroy', 'delete everything except the volume with the orders'],
  bench: ['bench …', 'measure the shop from here; options of bazaar bench'],
} as const

const linesMax = 10_000

const keys = Object.keys(contextKeyDescriptions) as ContextKey[]
const setting = { type: 'string', multiple: true, valueHint: 'VALUE', description: '' } as const

const definitions = {
  ...(Object.fromEntries(keys.map(key => [key, setting])) as Record<ContextKey, typeof setting>),
  lines: stringOption('N', 'with logs: how many lines to show, from the end', '60'),
  withData: booleanOption('with destroy: also delete the volume with the orders'),
  yes: booleanOption('do not ask'),
}

const word = { type: 'positional', optional: true, description: '' } as const

export function parseDeployOptions(args: readonly string[]) {
  const [first = 'deploy', ...others] = args
  const isNamed = !first.startsWith('-')
  const command = (isNamed ? first : 'deploy') as keyof typeof commands
  if (!Object.hasOwn(commands, command)) {
    const names = Object.keys(commands).slice(1).join(', ')
    throw new CommandLineError(`no command "deploy ${first}": it is one of ${names}`)
  }

  const words = isNamed ? others : [...args]
  const help = words.includes('--help') || words.includes('-h')
  const takesWord = command === 'update' || command === 'restore'

  // `bazaar deploy bench` passes its arguments on to `bazaar bench`, so they are not parsed here.
  const own = help || command === 'bench' ? [] : words
  const { lines, withData, yes, ...given } = parseArguments(takesWord ? { ...definitions, word } : definitions, own)
  const context = keys.flatMap(key => given[key]?.slice(-1).map(value => [key, value]) ?? [])
  return {
    command,
    commandArgs: command === 'bench' ? words : 'word' in given ? [given.word as string] : [],
    context: Object.fromEntries(context) as Partial<Record<ContextKey, string>>,
    yes,
    withData,
    lines: parseIntegerOption('lines', lines, 1, linesMax),
    help,
  }
}

export const deployHelpText = `Puts the shop on a machine in AWS, and manages this machine.

Usage: bazaar deploy [COMMAND] [OPTIONS]

${formatHelpTable(Object.values(commands))}

${formatHelpTable([
  ...Object.entries(contextKeyDescriptions).map(([key, about]) => [`--${toFlagName(key)} VALUE`, about] as const),
  ['--lines N', `${definitions.lines.description} (${definitions.lines.default})`],
  ['--with-data', definitions.withData.description],
  ['--yes', definitions.yes.description],
])}

The settings are saved in infra/cdk.context.json. The commands cdk deploy,
diff and destroy read this file, too.`
