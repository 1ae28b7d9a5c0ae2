/** A route's query parameters. An optional one may also be `undefined`, which leaves it out. */
export type Query<Parameters> = {
  [Name in keyof Parameters]: Parameters[Name] | (undefined extends Parameters[Name] ? undefined : never)
}
