import { fdatasyncSync, fsyncSync, openSync, writeSync } from 'node:fs'
import type { Socket } from 'node:net'
import { LineSplitter, maxRpcMessageBytes, type OrderRequest } from '@bazaar/contract'

export type BaselineOrder = ReturnType<typeof createBaselineOrder>

/** Builds an order response for the minimal servers that benchmarks compare Bazaar with. The price is a dummy. */
export function createBaselineOrder({ name, quantity, type = 'buy' }: OrderRequest, number: number) {
  return { number, name, type, quantity, price: 25.99, order_number: number, transaction_number: number }
}

/** Sends the server's address to the parent process (the benchmark), and makes this process exit when the parent does. */
export function sendAddressToParent(address: string): void {
  process.on('disconnect', () => process.exit()).send?.(address)
}

export function onSocketLine(socket: Socket, take: (line: string) => void): void {
  const splitter = new LineSplitter(maxRpcMessageBytes)
  socket.on('data', chunk => {
    for (const line of splitter.push(chunk)) take(line)
  })
}

const ringBytes = 1024 * 1024

/**
 * Returns a function that writes bytes to a file and syncs them. The file is a ring buffer of fixed size, like that of Bazaar's
 * replicas, because syncing a file that does not grow is faster.
 */
export function createRingWriter(path: string): (bytes: Uint8Array) => void {
  const file = openSync(path, 'w', 0o600)
  writeSync(file, Buffer.alloc(ringBytes, '\n'))
  fsyncSync(file)
  let at = 0

  return bytes => {
    if (at + bytes.length > ringBytes) at = 0
    at += writeSync(file, bytes, 0, bytes.length, at)
    fdatasyncSync(file)
  }
}
