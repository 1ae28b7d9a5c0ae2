import { type ParseArgsOptionsConfig, parseArgs } from 'node:util'
import { parseSettings, type Setting, type SettingValues, toEnvVarName, toFlagName } from '@bazaar/contract'

export const exitCodes = { ok: 0, failed: 1, usage: 2 } as const

/** A usage error, such as an unknown option or an invalid value. Its message is meant for the user. */
export class CommandLineError extends Error {
  override readonly name = 'CommandLineError'
}

/** An error's message, safe to print. Escapes control characters, with which a server's response could clear the screen. */
export function formatErrorForTerminal(error: unknown): string {
  const text = (error instanceof Error && error.message) || String(error)
  return text.replace(/[^\P{Cc}\n\t]/gu, character => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`)
}

/**
 * Defines a command-line argument: an option such as `--port`, or a positional argument such as `order-1`.
 * `variable` names an environment variable that supplies the value if the option is not given.
 */
export type ArgumentDefinition = { description: string } & (
  | { type: 'positional'; optional?: true }
  | { type: 'boolean'; default?: false; short?: string }
  | { type: 'string'; valueHint: string; default?: string; required?: true; variable?: string; multiple?: true }
)

export type ArgumentDefinitions = Readonly<Record<string, ArgumentDefinition>>

export function stringOption<Default extends string | undefined = undefined>(
  valueHint: string,
  description: string,
  usual?: Default,
) {
  return { type: 'string', valueHint, description, default: usual as Default } as const
}

export const booleanOption = (description: string) => ({ type: 'boolean', default: false, description }) as const

export function createSettingOptions<Name extends string>(settings: Readonly<Record<Name, Setting<unknown>>>) {
  const options = Object.entries<Setting<unknown>>(settings).map(([name, { hint, help }]) => {
    return [name, { type: 'string', valueHint: hint, description: help, variable: toEnvVarName(name) }]
  })
  type Option = { type: 'string'; valueHint: string; description: string; variable: string }

  return Object.fromEntries(options) as Record<Name, Option>
}

export function parseSettingOptions<Name extends string, Settings extends Readonly<Record<Name, Setting<unknown>>>>(
  settings: Settings,
  given: { readonly [Each in keyof Settings]?: string },
): SettingValues<Settings> {
  return parseSettings(
    settings,
    name => given[name as keyof Settings],
    (name, why) => {
      throw new CommandLineError(`--${toFlagName(name)} ${why}`)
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
  meta: { name: string; description: string }
  args: Definitions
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
  words: readonly string[],
): Promise<number> {
  if (words.includes('--help') || words.includes('-h')) {
    console.log(formatCommandHelp(command))
    return exitCodes.ok
  }

  await command.run({ args: parseArguments(command.args, words) })
  return Number(process.exitCode ?? exitCodes.ok)
}

/** Parses a command line. Throws a `CommandLineError` for an unknown argument, so that a typo is never silently ignored. */
export function parseArguments<Definitions extends ArgumentDefinitions>(
  definitions: Definitions,
  words: readonly string[],
): ArgumentValues<Definitions> {
  const named = Object.entries(definitions).map(([name, definition]) => ({
    name,
    definition,
    option: toFlagName(name),
  }))
  const options = named.flatMap(({ option, definition }) => (isWord(definition) ? [] : [[option, definition]]))
  const { values, positionals, tokens } = parse(Object.fromEntries(options) as ParseArgsOptionsConfig, words)
  const given = tokens.flatMap(token => (token.kind === 'option' ? token.name : []))
  const read: Record<string, unknown> = {}

  for (const { name, definition, option } of named) {
    const isText = definition.type === 'string'
    if (given.indexOf(option) !== given.lastIndexOf(option) && !(isText && definition.multiple)) {
      throw new CommandLineError(`--${option} is given twice`)
    }

    const fromVariable = isText && definition.variable && !given.includes(option) && process.env[definition.variable]
    const value = isWord(definition) ? positionals.shift() : fromVariable || values[option]
    const isNeeded = isWord(definition) ? !definition.optional : isText && definition.required

    if (value !== undefined) {
      read[name] = value
    } else if (isNeeded) {
      throw new CommandLineError(`${labelOf(name, definition).split(' ')[0]} is missing: ${definition.description}`)
    }
  }

  if (positionals.length > 0) throw new CommandLineError(`unexpected argument ${JSON.stringify(positionals[0])}`)
  return read as ArgumentValues<Definitions>
}

function isWord(definition: ArgumentDefinition): definition is Extract<ArgumentDefinition, { type: 'positional' }> {
  return definition.type === 'positional'
}

function parse(options: ParseArgsOptionsConfig, words: readonly string[]) {
  try {
    return parseArgs({ args: [...words], options, allowPositionals: true, allowNegative: true, tokens: true })
  } catch (error) {
    const { message } = error as Error
    const known = Object.keys(options).map(name => `--${name}`)
    const dashed = /^Option '(\S+)' argument is ambiguous/.exec(message)?.[1]
    if (dashed !== undefined) {
      throw new CommandLineError(`${dashed} takes a value; one that begins with - is written ${dashed}=VALUE`)
    }

    // Only the first sentence of Node's message is used. The rest explains `--`, which does not help here.
    const [reason] = message.split(/\. |\n/)
    throw new CommandLineError(`${reason}; it takes ${known.length === 0 ? 'no options' : known.join(', ')}`)
  }
}

/** How many characters a line of help may have. Every terminal shows at least 80. */
const columns = 80

export function formatCommandHelp<Definitions extends ArgumentDefinitions>(
  command: CommandDefinition<Definitions>,
): string {
  const { meta, args } = command
  const all = Object.entries<ArgumentDefinition>(args)
  const [words, options] = [all.filter(([, each]) => isWord(each)), all.filter(([, each]) => !isWord(each))]
  const shown = words.map(([name, each]) => ('optional' in each ? `[${name.toUpperCase()}]` : name.toUpperCase()))
  const call = ['bazaar', meta.name, ...shown, options.length > 0 ? '[OPTIONS]' : ''].join(' ').trimEnd()
  const rows = [...words, ...options].map(([name, definition]) => {
    const usual = definition.type === 'string' && definition.default ? ` (${definition.default})` : ''
    return [labelOf(name, definition), definition.description + usual] as const
  })

  return `${meta.description}\n\nUsage: ${call}\n\n${formatHelpTable(rows)}`.trimEnd()
}

/** Lays out help text in two columns, and word-wraps the right column. */
export function formatHelpTable(rows: readonly (readonly [string, string])[]): string {
  const width = Math.max(0, ...rows.map(([left]) => left.length))
  const indent = ' '.repeat(width + 4)
  const line = new RegExp(`\\S.{0,${columns - indent.length - 1}}(?= |$)`, 'g')
  return rows.map(([left, right]) => `  ${left.padEnd(width)}  ${right.match(line)?.join(`\n${indent}`)}`).join('\n')
}

function labelOf(name: string, definition: ArgumentDefinition): string {
  if (definition.type === 'positional') return name.toUpperCase()
  if (definition.type === 'string') return `--${toFlagName(name)} ${definition.valueHint}`
  return `${definition.short === undefined ? '' : `-${definition.short}, `}--${toFlagName(name)}`
}
