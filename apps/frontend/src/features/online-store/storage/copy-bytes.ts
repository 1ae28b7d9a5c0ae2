/** Call this before caching bytes. zlib and `Buffer.from` return slices of larger buffers, which would stay too. */
export function copyBytes(bytes: Buffer): Buffer {
  return Buffer.from(new Uint8Array(bytes).buffer)
}
