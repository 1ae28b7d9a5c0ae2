/** Call this before caching compressed bytes. zlib returns slices of larger buffers, which would stay in memory too. */
export function copyBytes(bytes: Buffer): Buffer {
  return Buffer.from(new Uint8Array(bytes).buffer)
}
