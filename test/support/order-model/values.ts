export const toCents = (amount: number): number => Math.round(amount * 100)
export const fromCents = (cents: number): number => cents / 100

export function sumBy<T>(list: readonly T[], getValue: (item: T) => number): number {
  return list.reduce((total, item) => total + getValue(item), 0)
}

export function sortBy<T>(list: readonly T[], member: keyof T): T[] {
  return list.toSorted((a, b) => (a[member] < b[member] ? -1 : 1))
}

export function omit(object: object, ...members: string[]) {
  return Object.fromEntries(Object.entries(object).filter(([member]) => !members.includes(member)))
}
