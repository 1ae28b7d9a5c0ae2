import { BazaarError, snapAmount } from '@bazaar/contract'
import { Ajv, type ValidateFunction } from 'ajv'
import type { Static, TSchema } from 'typebox'

/** How many characters of an invalid value an error message repeats. */
const maxShownCharacters = 80

/**
 * The JSON schema validator. It fills in defaults, snaps amounts, and doesn't coerce types. It neither checks the
 * schemas nor optimizes its generated code, so that processes start faster.
 */
const ajv = new Ajv({
  useDefaults: true,
  verbose: true,
  strict: false,
  validateSchema: false,
  meta: false,
  code: { optimize: false },
})

// An amount is snapped before its range is checked, so that 0.3 - 0.1 - 0.2 counts as 0 and not as negative.
ajv.addKeyword({
  keyword: 'isAmount',
  type: 'number',
  before: 'maximum',
  schema: false,
  modifying: true,
  validate: (amount: number, context?: Parameters<ValidateFunction>[1]) => {
    if (context?.parentData) context.parentData[context.parentDataProperty] = snapAmount(amount)
    return true
  },
})

/**
 * Returns a validator for `schema`, which fills in defaults and returns the value, or throws BazaarError INVALID.
 * `label` names the whole value in error messages, such as `the environment`.
 */
export function createValidator<T extends TSchema>(schema: T, label: string): (value: unknown) => Static<T> {
  const validate: ValidateFunction = ajv.compile(schema)
  return value => {
    if (!validate(value)) throw new BazaarError('INVALID', explainViolation(validate.errors as Violation[], label))
    return value as Static<T>
  }
}

/** Returns a Fastify validator for one part of a request, such as `body`. Compiles `schema` on first use. */
export function createRequestValidator(schema: TSchema, label: string): (value: unknown) => true | { error: Error } {
  let validate: ValidateFunction | undefined
  return value => {
    validate ??= ajv.compile(schema)
    if (validate(value)) return true
    return { error: new Error(explainViolation(validate.errors as Violation[], label)) }
  }
}

interface Violation {
  keyword: string
  /** The path to the invalid value, such as `/lines/0/name`; '' for the whole value. */
  instancePath: string
  params: Record<string, unknown>
  parentSchema?: SchemaRule
  data?: unknown
}

/** The parts of a JSON schema that error messages use. */
export interface SchemaRule {
  type?: unknown
  /** Our own keyword: what a valid value is, as the text after "must be". */
  expected?: string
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

/** Turns schema errors into a message like `quantity must be 1..1000000, got "2"`. `label` names the whole value. */
function explainViolation(violations: readonly Violation[], label: string): string {
  const violation = violations.at(-1)
  if (violation === undefined) return `${label} is not valid`

  const { keyword, instancePath, params, parentSchema = {}, data } = violation
  const field = instancePath === '' ? label : instancePath.slice(1).replaceAll('/', '.')
  const prefix = instancePath === '' ? '' : `${field}.`
  if (keyword === 'required') return explainMissing(prefix, String(params.missingProperty), parentSchema)
  if (keyword === 'additionalProperties') {
    return `${prefix}${formatFieldName(String(params.additionalProperty))} is not a known field`
  }

  // A rule says what a value must look like, which doesn't help if it is only too long.
  const sizeProblem = explainExcessSize(violations)
  if (sizeProblem !== null) return `${field} ${sizeProblem}`

  // Omit the value of a secret (`writeOnly`), so that it doesn't end up in the logs.
  const valueSuffix = parentSchema.writeOnly === true ? '' : `, got ${formatValue(data)}`
  return `${field} must be ${describeRule(parentSchema, data)}${valueSuffix}`
}

/** Explains a text that has too many characters, or a list that has too many items. Null for any other violation. */
function explainExcessSize(violations: readonly Violation[]): string | null {
  // For a union, such as text or null, the last violation is the union's, and those of its alternatives come before.
  const { instancePath } = violations.at(-1) as Violation

  for (const { keyword, params, parentSchema, data } of violations.filter(item => item.instancePath === instancePath)) {
    if (keyword === 'maxLength') {
      const length = parentSchema?.writeOnly === true ? '' : `, got ${[...String(data)].length}`
      return `is too long: it may have at most ${params.limit} characters${length}`
    }
    if (keyword === 'maxItems' && parentSchema?.expected === undefined) {
      return `is too long: it may have at most ${params.limit} items, got ${(data as unknown[]).length}`
    }
  }

  return null
}

function explainMissing(prefix: string, field: string, { properties }: SchemaRule): string {
  const rule = properties?.[field]
  const problem = `${prefix}${field} is missing`
  return rule === undefined ? problem : `${problem}: it must be ${describeRule(rule)}`
}

/** Describes a schema's rule for an error message, as the text after "must be", such as `at least 1`. */
function describeRule(rule: SchemaRule, value?: unknown): string {
  if (rule.expected !== undefined) return rule.expected
  if (rule.const !== undefined) return JSON.stringify(rule.const)
  if (rule.anyOf !== undefined) return rule.anyOf.map(alternative => describeRule(alternative)).join(' or ')
  if (rule.type === 'number') return describeRange(rule) ?? 'a number'
  if (rule.type === 'integer') return describeInteger(rule, value)
  if (rule.type === 'array') return `an array of ${rule.minItems ?? 0}..${rule.maxItems ?? ''} items`
  if (rule.pattern !== undefined) return `text matching ${rule.pattern}`
  if (rule.type === 'string') return 'text'
  if (rule.type === 'boolean') return 'true or false'
  if (rule.type === 'object') return 'an object'

  return String(rule.type)
}

function describeInteger(rule: SchemaRule, value: unknown): string {
  const range = describeRange(rule)
  if (range === null) return 'a whole number'

  // A fraction may be within the range, so the range alone wouldn't explain the error.
  const isFraction = typeof value === 'number' && !Number.isInteger(value)
  return isFraction ? `a whole number ${range}` : range
}

function describeRange({ minimum, maximum }: SchemaRule): string | null {
  if (minimum !== undefined && maximum !== undefined) return `${minimum}..${maximum}`
  if (minimum !== undefined) return `at least ${minimum}`
  if (maximum !== undefined) return `at most ${maximum}`
  return null
}

/** Formats a value for an error message as truncated JSON. Numbers use `String`, as JSON turns Infinity into null. */
function formatValue(value: unknown): string {
  return truncate(typeof value === 'number' ? String(value) : safeStringify(value))
}

/** Formats a field name from a client for an error message. Names that are not simple words are quoted. */
function formatFieldName(name: string): string {
  return /^\w+$/.test(name) ? truncate(name) : formatValue(name)
}

/** Truncates text for an error message. Never splits an emoji, because that could crash a client that prints it. */
function truncate(text: string): string {
  const characters = [...text]
  return characters.length > maxShownCharacters ? `${characters.slice(0, maxShownCharacters).join('')}…` : text
}

function safeStringify(value: unknown): string {
  try {
    return JSON.stringify(value) ?? String(value)
  } catch (error) {
    // Some bodies are nested so deeply that JSON.stringify fails, although JSON.parse could read them.
    if (error instanceof RangeError) return 'a value that is nested too deeply to show'
    throw error
  }
}
