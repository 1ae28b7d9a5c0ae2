import { BazaarError } from '@bazaar/contract'
import { Ajv, type ValidateFunction } from 'ajv'
import type { Static, TSchema } from 'typebox'

/** The most characters of an invalid value that an error message repeats. */
const shownCharactersMax = 80

/** The JSON schema validator. It neither checks the schemas nor optimizes its generated code, so that processes start faster. */
const ajv = new Ajv({
  useDefaults: true,
  verbose: true,
  strict: false,
  validateSchema: false,
  meta: false,
  code: { optimize: false },
})

/**
 * Returns a validator for `schema`, which fills in defaults and returns the value, or throws BazaarError INVALID. `place` names
 * the whole value in error messages, such as `the environment`.
 */
export function createValidator<T extends TSchema>(schema: T, place: string): (value: unknown) => Static<T> {
  const validate: ValidateFunction = ajv.compile(schema)
  return value => {
    if (!validate(value)) throw new BazaarError('INVALID', explainViolation(validate.errors as Violation[], place))
    return value as Static<T>
  }
}

/** Returns a validator for a part of a request, such as `body`, in the form that Fastify needs. Compiles `schema` at first use. */
export function createRequestValidator(schema: TSchema, place: string): (value: unknown) => true | { error: Error } {
  let validate: ValidateFunction | undefined
  return value => {
    validate ??= ajv.compile(schema)
    return validate(value) || { error: new Error(explainViolation(validate.errors as Violation[], place)) }
  }
}

interface Violation {
  keyword: string
  /** The path to the wrong value, such as `/lines/0/name`; '' for the whole value. */
  instancePath: string
  params: Record<string, unknown>
  parentSchema?: SchemaRule
  data?: unknown
}

/** The parts of a JSON schema that error messages use. */
export interface SchemaRule {
  type?: unknown
  description?: string
  /** True for secrets, which error messages must not show. */
  writeOnly?: boolean
  const?: unknown
  anyOf?: readonly SchemaRule[]
  properties?: Readonly<Record<string, SchemaRule>>
  pattern?: string
  minimum?: number
  maximum?: number
  minItems?: number
  maxItems?: number
}

/** Turns schema errors into a message like `quantity must be 1..1000000, got "2"`. `place` names the whole value, like `body`. */
function explainViolation(violations: readonly Violation[], place: string): string {
  const violation = violations.at(-1)
  if (violation === undefined) return `${place} is not valid`

  const { keyword, instancePath, params, parentSchema = {}, data } = violation
  const field = instancePath === '' ? place : instancePath.slice(1).replaceAll('/', '.')
  const within = instancePath === '' ? '' : `${field}.`
  if (keyword === 'required') return explainMissing(within, String(params.missingProperty), parentSchema)
  if (keyword === 'additionalProperties') {
    return `${within}${fieldName(String(params.additionalProperty))} is not a known field`
  }

  // The message omits the value of a secret (`writeOnly`), so that the secret does not end up in the log.
  const got = parentSchema.writeOnly === true ? '' : `, got ${show(data)}`
  return `${field} must be ${describeRule(parentSchema, data)}${got}`
}

function explainMissing(within: string, field: string, { properties }: SchemaRule): string {
  const rule = properties?.[field]
  return `${within}${field} is missing${rule === undefined ? '' : `: it must be ${describeRule(rule)}`}`
}

/** Describes a schema's rule for an error message, as the text after "must be", such as `at least 1`. */
function describeRule(rule: SchemaRule, value?: unknown): string {
  if (rule.description !== undefined) return rule.description
  if (rule.const !== undefined) return JSON.stringify(rule.const)
  if (rule.anyOf !== undefined) return rule.anyOf.map(each => describeRule(each)).join(' or ')
  if (rule.type === 'integer' || rule.type === 'number') {
    const whole =
      rule.type === 'integer' && typeof value === 'number' && !Number.isInteger(value) ? 'a whole number ' : ''
    return whole + describeRange(rule, rule.type === 'integer' ? 'a whole number' : 'a number')
  }
  if (rule.type === 'array') return `an array of ${rule.minItems ?? 0}..${rule.maxItems ?? ''} items`
  if (rule.pattern !== undefined) return `text like ${rule.pattern}`

  return rule.type === 'string' ? 'text' : rule.type === 'object' ? 'an object' : String(rule.type)
}

function describeRange({ minimum, maximum }: SchemaRule, otherwise: string): string {
  if (minimum !== undefined && maximum !== undefined) return `${minimum}..${maximum}`
  if (minimum !== undefined) return `at least ${minimum}`
  return maximum === undefined ? otherwise : `at most ${maximum}`
}

/** Formats a value for an error message as shortened JSON. Numbers use `String`, because JSON turns Infinity into null. */
function show(value: unknown): string {
  return cut(typeof value === 'number' ? String(value) : jsonOf(value))
}

/** Formats a field name from a client for an error message. Names that are not simple words are quoted. */
function fieldName(name: string): string {
  return /^\w+$/.test(name) ? cut(name) : show(name)
}

/** Shortens a text for an error message. Never cuts an emoji in half, as that could crash a client that prints it. */
function cut(text: string): string {
  const characters = [...text]
  return characters.length > shownCharactersMax ? `${characters.slice(0, shownCharactersMax).join('')}…` : text
}

function jsonOf(value: unknown): string {
  try {
    return JSON.stringify(value) ?? String(value)
  } catch (error) {
    // Some bodies are nested so deeply that JSON.stringify fails, although JSON.parse could read them.
    if (error instanceof RangeError) return 'a value that is nested too deeply to be shown'
    throw error
  }
}
