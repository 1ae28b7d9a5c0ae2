/** Defines functions that Node 20 lacks. Every bundle runs this file first. A newer Node keeps its own functions. */
Map.groupBy ??= (items, keyOf) => {
  const groups = new Map()
  let index = 0
  for (const item of items) {
    const key = keyOf(item, index++)
    if (groups.has(key)) groups.get(key).push(item)
    else groups.set(key, [item])
  }

  return groups
}

Promise.withResolvers ??= function () {
  let resolve
  let reject
  const promise = new this((...both) => {
    ;[resolve, reject] = both
  })

  return { promise, resolve, reject }
}
