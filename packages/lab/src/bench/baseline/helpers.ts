import { fdatasyncSync, fsyncSync, openSync, writeSync } from 'node:fs'
import type { Socket } from 'node:net'
import { LineSplitter, maxRpcMessageBytes, type OrderRequest } from '@bazaar/contract'

export type BaselineOrder = ReturnType<typeof createBaselineOrder>

/** Builds an order response for the minimal servers that benchmarks compare Bazaar with. The price is a dummy. */
export function createBaselineOrder({ name, quantity, type = 'buy' }: OrderRequest, number: number) {
  return { number, name, type, quantity, price: 25.99, order_number: number, transaction_number: number }
}

/** Sends the server's address to the parent process (the benchmark), and makes this process exit with the parent. */
export function sendAddressToParent(address: string): void {
  process.on('disconnect', () => process.exit()).send?.(address)
}

export function onSocketLine(socket: Socket, onLine: (line: string) => void): void {
  const splitter = new LineSplitter(maxRpcMessageBytes)
  socket.on('data', (chunk: Buffer) => {
    for (const line of splitter.push(chunk)) onLine(line)
  })
}

const ringBytes = 1024 * 1024

/**
 * Returns a function that writes bytes to a file and syncs them. The file is a fixed-size ring buffer, as in Bazaar's
 * replicas, because syncing is faster when the file doesn't grow.
 */
export function createRingWriter(path: string): (bytes: Uint8Array) => void {
  const fd = openSync(path, 'w', 0o600)
  writeSync(fd, Buffer.alloc(ringBytes, '\n'))
  fsyncSync(fd)
  let offset = 0

  return bytes => {
    if (offset + bytes.length > ringBytes) offset = 0
    offset += writeSync(fd, bytes, 0, bytes.length, offset)
    fdatasyncSync(fd)
  }
}
