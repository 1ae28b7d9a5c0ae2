/** The keywords that this module reads. */
export interface JsonSchema {
  $ref?: string
  title?: string
  description?: string
  expected?: string
  expectedKey?: string
  isAmount?: boolean
  examples?: readonly unknown[]
  type?: string
  const?: unknown
  enum?: readonly unknown[]
  pattern?: string
  anyOf?: readonly JsonSchema[]
  items?: JsonSchema
  properties?: Readonly<Record<string, JsonSchema>>
  required?: readonly string[]
  additionalProperties?: JsonSchema | boolean
}

/**
 * What replaces each Unicode property in a pattern, because Python and others don't know them. No pattern can portably
 * exclude unpaired surrogates (`Cs`) or unassigned characters (part of `C`), so only the server rejects those.
 */
const portableClasses: Readonly<Record<string, string>> = {
  '\\p{C}': '\\x00-\\x1f\\x7f-\\x9f',
  '\\p{Cc}': '\\x00-\\x1f\\x7f-\\x9f',
  '\\p{Cs}': '',
  '\\P{Cs}': '[\\s\\S]',
  '\\p{Zl}': '\u2028',
  '\\p{Zp}': '\u2029',
}

/** Returns a schema as the document shows it. Each part with a `title` moves to `components`, and leaves a `$ref`. */
export function publishSchema(source: JsonSchema, components: Record<string, JsonSchema>): JsonSchema {
  const publish = (part: JsonSchema) => publishSchema(part, components)
  const { title, description, expected: _expected, expectedKey: _key, isAmount: _isAmount, anyOf, ...schema } = source
  const { pattern, items, properties, additionalProperties } = schema

  if (pattern) schema.pattern = pattern.replaceAll(/\\p\{\w+\}/gi, name => portableClasses[name] ?? name)
  if (items) schema.items = publish(items)
  if (properties) {
    schema.properties = Object.fromEntries(Object.entries(properties).map(([name, part]) => [name, publish(part)]))
  }
  if (typeof additionalProperties === 'object') schema.additionalProperties = publish(additionalProperties)

  // Code generators make better types from an `enum` than from an `anyOf` of constants.
  const values = schema.enum ?? anyOf?.map(option => option.const)
  const isStringEnum = values?.every(value => typeof value === 'string')
  const choices = isStringEnum ? { type: 'string', enum: values } : { anyOf: anyOf?.map(publish) }
  if (title === undefined) return { description, ...schema, ...choices }

  components[title] ??= { ...schema, ...choices }
  return { description, $ref: `#/components/schemas/${title}` }
}

/** Returns a schema's own example, or builds one from those of its required parts. Text and numbers have no default. */
export function createExample(schema: JsonSchema): unknown {
  const { type, anyOf, items = {}, properties = {}, required = [] } = schema
  const given = schema.examples?.[0] ?? schema.const ?? schema.enum?.[0]
  if (given !== undefined) return given
  if (anyOf !== undefined) return anyOf.map(createExample).find(example => example !== undefined)

  switch (type) {
    case 'object':
      return Object.fromEntries(required.map(name => [name, createExample(properties[name] ?? {})]))
    case 'array':
      return [createExample(items)].filter(example => example !== undefined)
    case 'boolean':
      return false
    default:
      return type === 'null' ? null : undefined
  }
}
