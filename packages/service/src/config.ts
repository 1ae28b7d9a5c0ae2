import { getForwardedVariable, maxReplicas, parseSettings, type Setting, type SettingValues } from '@bazaar/contract'
import Type, { type Static, type TObject, type TProperties } from 'typebox'
import { withSourceLines } from './source-lines.ts'
import { createValidator } from './validation.ts'
import type { SchemaRule } from './validation-messages.ts'

/** An error in the process's configuration. The process prints only the message, and exits with status 2. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError'
}

/** Environment variables that every process gets. Spread them into the process's own `Type.Object`. */
export const commonEnvSchema = {
  BAZAAR_NAME: Type.String({ pattern: '^[a-z]+-[1-9][0-9]?$', expected: 'a name such as order-1' }),
  BAZAAR_DATA: Type.String({ pattern: '^/', expected: 'an absolute path' }),
  BAZAAR_REPLICAS: Type.Integer({ minimum: 1, maximum: maxReplicas, default: 3 }),
  /** 1 if each replica runs on its own cluster node. The process `order-2` then runs on node 2. */
  BAZAAR_ON_MACHINES: Type.Integer({ minimum: 0, maximum: 1, default: 0 }),
  /** 1 if the process should stop when its standard input closes, which means that its supervisor is gone. */
  BAZAAR_SUPERVISED: Type.Integer({ minimum: 0, maximum: 1, default: 0 }),
}

/** Reads and validates environment variables. An empty one counts as unset; an invalid one throws a ConfigError. */
export function readConfig<T extends TProperties>(
  schema: TObject<T>,
  environment: Readonly<Record<string, string | undefined>> = process.env,
): Readonly<Static<TObject<T>>> {
  const values: Record<string, unknown> = {}
  for (const [name, rule] of Object.entries(schema.properties as Record<string, SchemaRule>)) {
    const text = environment[name]
    if (text === undefined || text === '') continue
    values[name] = shouldParseAsNumber(rule, text) ? Number(text) : text
  }

  try {
    return Object.freeze(createValidator(schema, 'the environment')(values))
  } catch (error) {
    throw new ConfigError((error as Error).message)
  }
}

/** Like `readConfig`, but for the settings of `bazaar up`, as `toEnvVars` forwards them. */
export function readSettingsFromEnv<Settings extends Readonly<Record<string, Setting<unknown>>>>(
  environment: Readonly<Record<string, string | undefined>>,
  settings: Settings,
): SettingValues<Settings> {
  const forwarded = Object.entries(settings).map(([name, setting]) => [name, { ...setting, ...setting.forwardedAs }])

  return parseSettings(
    Object.fromEntries(forwarded) as Settings,
    name => environment[getForwardedVariable(settings, name)] || undefined,
    (name, problem) => {
      throw new ConfigError(`${getForwardedVariable(settings, name)} ${problem}`)
    },
  )
}

function shouldParseAsNumber(rule: SchemaRule, text: string): boolean {
  return (rule.type === 'integer' || rule.type === 'number') && /^-?[0-9]+(\.[0-9]+)?$/.test(text)
}

/** Runs a process's `main`. If it throws, prints the error and exits with status 2 for a ConfigError, or else 1. */
export async function runMain(main: () => Promise<void>): Promise<void> {
  try {
    await main()
  } catch (error) {
    const isConfigError = error instanceof ConfigError
    console.error(isConfigError ? error.message : withSourceLines(error))
    process.exit(isConfigError ? 2 : 1)
  }
}

/** How the environment says to use TLS with PostgreSQL. As in psql, it applies to a URL without `sslmode`. */
export const getSslModeVariable = (): string | undefined => process.env.PGSSLMODE
