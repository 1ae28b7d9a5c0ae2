/** What the admin uses and Safari 16 lacks. `bin/check-browsers.js` has the same list. */

URL.canParse ??= (url, base) => {
  try {
    return Boolean(new URL(url, base))
  } catch {
    return false
  }
}

Map.groupBy ??= <Key, Item>(items: Iterable<Item>, getKey: (item: Item, index: number) => Key) => {
  const groups = new Map<Key, Item[]>()
  for (const [index, item] of [...items].entries()) {
    const key = getKey(item, index)
    if (!groups.has(key)) groups.set(key, [])
    groups.get(key)?.push(item)
  }

  return groups
}
