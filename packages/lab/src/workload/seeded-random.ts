export type SeededRandom = ReturnType<typeof createSeededRandom>

/**
 * Creates a deterministic random generator for test workloads, not for secrets. It works like SplitMix (Steele, Lea &
 * Flood, OOPSLA 2014). Each `stream` gives a different sequence for the same seed, for example one per client.
 */
export function createSeededRandom(seed: number, stream = 0) {
  let state = mix((seed | 0) ^ mix(Math.imul(stream + 1, 0x9e3779b9)))

  /** The next number in [0, 1). */
  const next = (): number => {
    state = (state + 0x9e3779b9) | 0
    return (mix(state) >>> 0) / 2 ** 32
  }

  /** The next integer in [0, limit). */
  const nextInt = (limit: number): number => Math.floor(next() * limit)

  const pick = <Item>(items: readonly Item[]): Item => {
    const item = items[nextInt(items.length)]
    if (item === undefined) throw new RangeError(`pick needs at least one item, got ${items.length}`)
    return item
  }

  return { next, nextInt, pick }
}

/** Mixes the bits of a number: if one bit of the input changes, about half of the output's bits change. */
function mix(value: number): number {
  let bits = value
  bits = Math.imul(bits ^ (bits >>> 16), 0x21f0aaad)
  bits = Math.imul(bits ^ (bits >>> 15), 0x735a2d97)
  return bits ^ (bits >>> 15)
}
