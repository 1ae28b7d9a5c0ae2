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
  deploy: ['(none)', 'deploy this commit and wait until the shop is ready'],
  status: ['status', 'show the instance, its volume and its processes'],
  logs: ['logs', "show the instance's console output"],
  update: ['update [COMMIT]', 'deploy another commit to the instance, keeping all orders'],
  backup: ['backup', 'take a snapshot of the data volume'],
  restore: ['restore SNAPSHOT', 'create a new instance from a snapshot'],
  destroy: ['destroy', 'delete everything except the data volume'],
  bench: ['bench …', 'benchmark the shop from here; takes the options of bazaar bench'],
} as const

const maxLogLines = 10_000

const contextKeys = Object.keys(contextKeyDescriptions) as ContextKey[]
const settingOption = { type: 'string', multiple: true, valueHint: 'VALUE', description: '' } as const

const definitions = {
  ...(Object.fromEntries(contextKeys.map(key => [key, settingOption])) as Record<ContextKey, typeof settingOption>),
  lines: stringOption('N', 'with logs: how many lines to show, from the end', '60'),
  withData: booleanOption('with destroy: also delete the data volume'),
  yes: booleanOption("don't prompt for confirmation"),
}

const positionalArgument = { type: 'positional', optional: true, description: '' } as const

export function parseDeployOptions(args: readonly string[]) {
  const [first = 'deploy', ...rest] = args
  const hasCommand = !first.startsWith('-')
  const command = (hasCommand ? first : 'deploy') as keyof typeof commands
  if (!Object.hasOwn(commands, command)) {
    const names = Object.keys(commands).slice(1).join(', ')
    throw new CommandLineError(`unknown command "deploy ${first}": use one of ${names}`)
  }

  const commandLine = hasCommand ? rest : [...args]
  const help = commandLine.includes('--help') || commandLine.includes('-h')
  const takesPositional = command === 'update' || command === 'restore'

  // `bazaar deploy bench` passes its arguments on to `bazaar bench`, so they are not parsed here.
  const argsToParse = help || command === 'bench' ? [] : commandLine
  const { lines, withData, yes, ...values } = parseArguments(
    takesPositional ? { ...definitions, word: positionalArgument } : definitions,
    argsToParse,
  )

  // If an option is repeated, the last value wins.
  const context: Partial<Record<ContextKey, string>> = {}
  for (const key of contextKeys) {
    const value = values[key]?.at(-1)
    if (value !== undefined) context[key] = value
  }

  const positionals = 'word' in values ? [values.word as string] : []
  return {
    command,
    commandArgs: command === 'bench' ? commandLine : positionals,
    context,
    yes,
    withData,
    lines: parseIntegerOption('lines', lines, 1, maxLogLines),
    help,
  }
}

export const deployHelpText = `Deploys the shop to an EC2 instance on AWS, and manages that instance.

Usage: bazaar deploy [COMMAND] [OPTIONS]

${formatHelpTable(Object.values(commands))}

${formatHelpTable([
  ...Object.entries(contextKeyDescriptions).map(
    ([key, description]) => [`--${toFlagName(key)} VALUE`, description] as const,
  ),
  ['--lines N', `${definitions.lines.description} (${definitions.lines.default})`],
  ['--with-data', definitions.withData.description],
  ['--yes', definitions.yes.description],
])}

The settings are saved in infra/cdk.context.json, which cdk deploy, cdk diff
and cdk destroy also read.`
