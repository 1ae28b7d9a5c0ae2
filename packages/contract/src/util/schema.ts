/**
 * Helpers for the API's schemas. Besides `description` and `examples`, the schemas use three annotations: `title` is
 * the schema's name in the OpenAPI document, `expected` is the text after "must be" in a validation error, and
 * `isAmount` makes the validator remove floating-point error from an amount of money.
 */
import Type, { type TNull, type TObject, type TOptional, type TSchema, type TUnion } from 'typebox'

/** A required member, with its description for the API reference. */
export function member<Schema extends TSchema>(schema: Schema, description: string): Schema {
  return Type.With(schema as TSchema, { description }) as TSchema as Schema
}

/** An optional member, with its description for the API reference. */
export function optional<Schema extends TSchema>(schema: Schema, description: string): TOptional<Schema> {
  return Type.Optional(member<TSchema>(schema, description)) as TOptional<Schema>
}

export function nullable<Schema extends TSchema>(schema: Schema): TUnion<[Schema, TNull]> {
  return Type.Union([schema, Type.Null()])
}

/** The usual body of a successful response. */
export function dataEnvelope<Schema extends TSchema>(data: Schema): TObject<{ data: Schema }> {
  return Type.Object({ data: member(data, 'The result.') })
}

export const Count = Type.Integer({ minimum: 0 })

/** A time in a response, in UTC. */
export const Timestamp = Type.String({ format: 'date-time', examples: ['2026-12-20T17:00:00.000Z'] })
