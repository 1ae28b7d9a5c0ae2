import { type ParseArgsOptionsConfig, parseArgs } from 'node:util'
import {
  parseSettings,
  redactUrl,
  removeRetryAdvice,
  type Setting,
  type SettingValues,
  toEnvVarName,
  toFlagName,
} from '@bazaar/contract'
import { formatHelpSections, type OptionGroups } from './help-table.ts'
import { suggestName } from './suggestion.ts'

export const exitCodes = { ok: 0, failed: 1, usage: 2 } as const

/** A usage error, such as an unknown option or an invalid value. Its message is meant for the user. */
export class CommandLineError extends Error {
  override readonly name = 'CommandLineError'
}

/** Returns an error's message with control characters escaped, so a server's response can't manipulate the terminal. */
export function formatErrorForTerminal(error: unknown): string {
  const text = removeRetryAdvice((error instanceof Error && error.message) || String(error))
  return text.replace(/[^\P{Cc}\n\t]/gu, character => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`)
}

/**
 * Defines a command-line argument: an option such as `--port`, or a positional argument such as `order-1`.
 * `variable` names an environment variable that supplies the value if the option is omitted.
 */
export type ArgumentDefinition = { description: string } & (
  | { type: 'positional'; optional?: true; multiple?: true }
  | { type: 'boolean'; default?: false; short?: string }
  | { type: 'string'; valueHint: string; default?: string; required?: true; variable?: string; multiple?: true }
)

export type ArgumentDefinitions = Readonly<Record<string, ArgumentDefinition>>

export function stringOption<Default extends string | undefined = undefined>(
  valueHint: string,
  description: string,
  defaultValue?: Default,
) {
  return { type: 'string', valueHint, description, default: defaultValue as Default } as const
}

export const booleanOption = (description: string) => ({ type: 'boolean', default: false, description }) as const

/** Defines an option for each setting. The setting's `BAZAAR_*` environment variable is the fallback. */
export function createSettingOptions<Name extends string>(settings: Readonly<Record<Name, Setting<unknown>>>) {
  const options = Object.entries<Setting<unknown>>(settings).map(([name, { hint, help }]) => {
    return [name, { type: 'string', valueHint: hint, description: help, variable: toEnvVarName(name) }]
  })

  type SettingOption = { type: 'string'; valueHint: string; description: string; variable: string }
  return Object.fromEntries(options) as Record<Name, SettingOption>
}

export function parseSettingOptions<Name extends string, Settings extends Readonly<Record<Name, Setting<unknown>>>>(
  settings: Settings,
  values: { readonly [Key in keyof Settings]?: string },
): SettingValues<Settings> {
  return parseSettings(
    settings,
    name => values[name as keyof Settings],
    (name, problem) => {
      throw new CommandLineError(`--${toFlagName(name)} ${problem}`)
    },
  )
}

/** The parsed values of a command's arguments, with names in camel case: `--keep-old` becomes `keepOld`. */
export type ArgumentValues<Definitions extends ArgumentDefinitions> = {
  [Name in keyof Definitions]: Definitions[Name] extends { type: 'boolean' }
    ? boolean
    : Definitions[Name] extends { multiple: true }
      ? string[] | undefined
      : Definitions[Name] extends { optional: true }
        ? string | undefined
        : Definitions[Name] extends { type: 'positional' } | { default: string } | { required: true }
          ? string
          : string | undefined
}

export interface CommandDefinition<Definitions extends ArgumentDefinitions = ArgumentDefinitions> {
  meta: { name: string; description: string; optionGroups?: OptionGroups }
  args: Definitions
  /** Advice to add if the arguments can't be parsed, for a command that is easily mistaken for another. */
  getUsageHint?(): string
  /** Runs the command. To report a failure, it either throws or sets `process.exitCode`. */
  run(context: { args: ArgumentValues<Definitions> }): Promise<void> | void
}

/** Returns the command unchanged. It exists only so that TypeScript infers the types of the command's arguments. */
export function defineCommand<const Definitions extends ArgumentDefinitions>(
  command: CommandDefinition<Definitions>,
): CommandDefinition<Definitions> {
  return command
}

export async function runCommand<Definitions extends ArgumentDefinitions>(
  command: CommandDefinition<Definitions>,
  argv: readonly string[],
): Promise<number> {
  if (argv.includes('--help') || argv.includes('-h')) {
    console.log(formatCommandHelp(command))
    return exitCodes.ok
  }

  await command.run({ args: parseCommandLine(command, argv) })
  return Number(process.exitCode ?? exitCodes.ok)
}

function parseCommandLine<Definitions extends ArgumentDefinitions>(
  { args, getUsageHint }: CommandDefinition<Definitions>,
  argv: readonly string[],
): ArgumentValues<Definitions> {
  try {
    return parseArguments(args, argv)
  } catch (error) {
    if (getUsageHint === undefined || !(error instanceof CommandLineError)) throw error

    // After "did you mean …?", other advice would only distract.
    if (error.message.endsWith('?')) throw error
    throw new CommandLineError(`${error.message}; ${getUsageHint()}`)
  }
}

/** Parses a command line. Throws a `CommandLineError` for an unknown argument, so typos are never silently ignored. */
export function parseArguments<Definitions extends ArgumentDefinitions>(
  definitions: Definitions,
  argv: readonly string[],
): ArgumentValues<Definitions> {
  const { values, positionals, tokens } = tokenize(definitions, argv)
  const passedFlags = tokens.flatMap(token => (token.kind === 'option' ? token.name : []))
  const parsed: Record<string, unknown> = {}

  const readOption = (flag: string, definition: ArgumentDefinition) => {
    const { multiple, variable } = definition.type === 'string' ? definition : {}
    const occurrences = passedFlags.filter(passed => passed === flag).length
    if (occurrences > 1 && !multiple) throw new CommandLineError(`--${flag} can only be specified once`)

    if (occurrences === 0 && variable && process.env[variable]) return process.env[variable]
    return values[flag]
  }

  const readPositional = (definition: ArgumentDefinition) =>
    'multiple' in definition && positionals.length > 0 ? positionals.splice(0) : positionals.shift()

  for (const [name, definition] of Object.entries(definitions)) {
    const value = isPositional(definition) ? readPositional(definition) : readOption(toFlagName(name), definition)
    if (value !== undefined) {
      parsed[name] = value
    } else if (isRequired(definition)) {
      const label = isPositional(definition) ? name.toUpperCase() : `--${toFlagName(name)}`
      throw new CommandLineError(`${label} is required: ${definition.description}`)
    }
  }

  if (positionals.length > 0) throw new CommandLineError(describeUnexpectedArguments(positionals))
  return parsed as ArgumentValues<Definitions>
}

function describeUnexpectedArguments(extras: readonly string[]): string {
  const text = extras.join(' ')
  if (!text.includes('@')) return `unexpected argument ${JSON.stringify(extras[0])}`

  // The shell may have split a URL at a space in its password.
  return `unexpected argument ${JSON.stringify(redactUrl(text))}; if a URL contains spaces, put it in single quotes`
}

function isPositional(definition: ArgumentDefinition): boolean {
  return definition.type === 'positional'
}

function isRequired(definition: ArgumentDefinition): boolean {
  if (definition.type === 'positional') return !definition.optional
  return definition.type === 'string' && definition.required === true
}

/** Runs Node's argument parser and turns its errors into usage errors. */
function tokenize(definitions: ArgumentDefinitions, argv: readonly string[]) {
  const options: ParseArgsOptionsConfig = {}
  for (const [name, definition] of Object.entries(definitions)) {
    if (definition.type !== 'positional') options[toFlagName(name)] = definition
  }

  try {
    return parseArgs({ args: [...argv], options, allowPositionals: true, allowNegative: true, tokens: true })
  } catch (error) {
    throw toUsageError(error as Error, Object.keys(options), argv)
  }
}

function toUsageError({ message }: Error, flags: readonly string[], argv: readonly string[]): CommandLineError {
  const ambiguousFlag = /^Option '(\S+)' argument is ambiguous/.exec(message)?.[1]
  if (ambiguousFlag !== undefined) {
    return new CommandLineError(
      `${ambiguousFlag} needs a value; if the value starts with -, use ${ambiguousFlag}=VALUE`,
    )
  }

  // Keep only the first sentence of Node's message. The rest explains `--`, which doesn't help here.
  const [problem] = message.split(/\. |\n/)
  const unknownFlag = /^Unknown option '(.+?)'/.exec(message)?.[1]
  if (unknownFlag === undefined) return new CommandLineError(`${problem}; see --help`)

  // With one dash, as in `-port`, Node reads each letter as an option and reports only the first unknown one.
  const words = argv.map(arg => arg.replace(/=.*/s, ''))
  const typed = words.find(word => /^-\w/.test(word) && word.includes(unknownFlag.slice(1))) ?? unknownFlag
  const names = [...flags, 'help'].map(flag => `--${flag}`)
  return new CommandLineError(`${problem}; ${suggestName(typed, names)}`)
}

export function formatCommandHelp<Definitions extends ArgumentDefinitions>(
  command: CommandDefinition<Definitions>,
): string {
  const { meta, args } = command
  const definitions = Object.entries<ArgumentDefinition>(args)
  const positionals = definitions.filter(([, definition]) => isPositional(definition))
  const options = definitions.filter(([, definition]) => !isPositional(definition))

  const usage = ['bazaar', meta.name]
  for (const [name, definition] of positionals) {
    const label = name.toUpperCase() + ('multiple' in definition ? '...' : '')
    usage.push(isRequired(definition) ? label : `[${label}]`)
  }
  if (options.length > 0) usage.push('[OPTIONS]')

  const rows = [...positionals, ...options].map(([name, definition]) => {
    return [name, [formatHelpLabel(name, definition), definition.description + formatDefaultNote(definition)]] as const
  })
  const table = formatHelpSections(new Map(rows), meta.optionGroups ?? {})

  return `${meta.description}\n\nUsage: ${usage.join(' ')}\n\n${table}`.trimEnd()
}

/** A variable replaces the default, as `BAZAAR_DATA` does on an EC2 instance. Options for secrets have no default. */
function formatDefaultNote(definition: ArgumentDefinition): string {
  if (definition.type !== 'string' || !definition.default) return ''
  return ` (default: ${(definition.variable && process.env[definition.variable]) || definition.default})`
}

function formatHelpLabel(name: string, definition: ArgumentDefinition): string {
  if (definition.type === 'positional') return name.toUpperCase()

  const flag = `--${toFlagName(name)}`
  if (definition.type === 'string') return `${flag} ${definition.valueHint}`
  return definition.short === undefined ? flag : `-${definition.short}, ${flag}`
}
