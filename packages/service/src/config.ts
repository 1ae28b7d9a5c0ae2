import { maxReplicas, parseSettings, type Setting, type SettingValues, toEnvVarName } from '@bazaar/contract'
import Type, { type Static, type TObject, type TProperties } from 'typebox'
import { createValidator, type SchemaRule } from './validation.ts'

/** An error in the process's configuration. The process prints only the message, and exits with status 2. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError'
}

/** Environment variables that every process gets. Spread them into the `Type.Object` with the process's other variables. */
export const commonEnvSchema = {
  BAZAAR_NAME: Type.String({ pattern: '^[a-z]+-[1-9][0-9]?$', description: 'a name such as order-1' }),
  BAZAAR_DATA: Type.String({ pattern: '^/', description: 'an absolute path' }),
  BAZAAR_REPLICAS: Type.Integer({ minimum: 1, maximum: maxReplicas, default: 3 }),
  /** 1 if each replica runs on a machine of its own. The process `order-2` then runs on machine 2. */
  BAZAAR_ON_MACHINES: Type.Integer({ minimum: 0, maximum: 1, default: 0 }),
  /** If this is 1, the process stops when its standard input closes, which happens when the process that started it is gone. */
  BAZAAR_SUPERVISED: Type.Integer({ minimum: 0, maximum: 1, default: 0 }),
}

/** Reads and validates environment variables. An empty variable counts as unset. Throws a ConfigError for an invalid one. */
export function readConfig<T extends TProperties>(
  schema: TObject<T>,
  environment: Readonly<Record<string, string | undefined>> = process.env,
): Readonly<Static<TObject<T>>> {
  const values: Record<string, unknown> = {}
  for (const [name, rule] of Object.entries(schema.properties as Record<string, SchemaRule>)) {
    const text = environment[name]
    if (text !== undefined && text !== '') values[name] = isNumber(rule, text) ? Number(text) : text
  }

  try {
    return Object.freeze(createValidator(schema, 'the environment')(values))
  } catch (error) {
    throw new ConfigError((error as Error).message)
  }
}

/** Reads settings of `bazaar up` from environment variables. Empty ones count as missing; wrong ones throw a ConfigError. */
export function readSettingsFromEnv<Settings extends Readonly<Record<string, Setting<unknown>>>>(
  environment: Readonly<Record<string, string | undefined>>,
  settings: Settings,
): SettingValues<Settings> {
  return parseSettings(
    settings,
    name => environment[toEnvVarName(name)] || undefined,
    (name, why) => {
      throw new ConfigError(`${toEnvVarName(name)} ${why}`)
    },
  )
}

function isNumber(rule: SchemaRule, text: string): boolean {
  return (rule.type === 'integer' || rule.type === 'number') && /^-?[0-9]+(\.[0-9]+)?$/.test(text)
}

/** Runs a process's `main`. If it throws, prints the error and exits with status 2 for a ConfigError, or else 1. */
export async function runMain(main: () => Promise<void>): Promise<void> {
  try {
    await main()
  } catch (error) {
    const mistaken = error instanceof ConfigError
    console.error(mistaken ? error.message : error)
    process.exit(mistaken ? 2 : 1)
  }
}
