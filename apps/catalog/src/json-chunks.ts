/**
 * Serializes long lists in chunks. One letter outside Latin-1 makes a whole string take two bytes per character, so a
 * large shop's list may not fit in the heap as a string. Buffers are stored outside the heap.
 */

/** Products are serialized, cached, and searched for changes in chunks of this many. */
export const productsPerChunk = 256

/** Returns the items as JSON, each preceded by a comma. */
export function serializeChunk(items: readonly object[]): Buffer {
  return Buffer.from(items.length === 0 ? '' : `,${JSON.stringify(items).slice(1, -1)}`)
}

/** Joins the results of `serializeChunk` into a JSON array. */
export function joinChunks(chunks: readonly Buffer[]): Buffer {
  const json = Buffer.concat([...chunks, Buffer.from(']')])
  // The opening bracket replaces the first item's comma.
  return json.length === 1 ? Buffer.from('[]') : json.fill('[', 0, 1)
}

/** Yields the same JSON as `JSON.stringify`, in pieces. None of the document's own members may be undefined. */
export function* serializeInPieces(document: object): Generator<string> {
  yield '{'
  for (const [position, [name, value]] of Object.entries(document).entries()) {
    yield `${position === 0 ? '' : ','}${JSON.stringify(name)}:`
    if (Array.isArray(value)) yield* serializeArray(value)
    else yield JSON.stringify(value)
  }
  yield '}'
}

function* serializeArray(items: readonly unknown[]): Generator<string> {
  yield '['
  for (let start = 0; start < items.length; start += productsPerChunk) {
    if (start > 0) yield ','
    yield JSON.stringify(items.slice(start, start + productsPerChunk)).slice(1, -1)
  }
  yield ']'
}
