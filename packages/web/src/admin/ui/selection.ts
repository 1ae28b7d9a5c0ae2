export function toggleInSet<Item>(set: ReadonlySet<Item>, items: readonly Item[], isIncluded: boolean): Set<Item> {
  const updated = new Set(set)
  for (const item of items) {
    if (isIncluded) updated.add(item)
    else updated.delete(item)
  }

  return updated
}
