import { connect, createServer, type Socket } from 'node:net'
import type { OrderRequest } from '@bazaar/contract'
import { createBaselineOrder, createRingWriter, onSocketLine, sendAddressToParent } from './helpers.ts'

/**
 * A minimal replica, to measure the bare cost of writing each order to disk in two processes, a leader and a follower.
 * The leader is started with NEXT, the path of the follower's socket. It responds once both have synced the order.
 *
 * Usage: bare-replica.js SOCKET FILE [NEXT]
 */
const [socketPath, file, nextPath] = process.argv.slice(2) as [string, string, string?]

const write = createRingWriter(file)
const follower = nextPath === undefined ? null : connect(nextPath)
let number = 0

/** Gives each order in a batch (`line`, a JSON array) a number, stores the batch here and on the follower, then responds. */
function lead(line: string, peer: Socket, follower: Socket): void {
  const requests: OrderRequest[] = JSON.parse(line)
  const orders = `${JSON.stringify(requests.map(request => createBaselineOrder(request, ++number)))}\n`
  follower.once('data', () => peer.write(orders))
  follower.write(orders)
  write(Buffer.from(orders))
}

function follow(line: string, peer: Socket): void {
  write(Buffer.from(`${line}\n`))
  peer.write('\n')
}

const server = createServer(peer =>
  onSocketLine(peer, line => (follower === null ? follow(line, peer) : lead(line, peer, follower))),
)

server.listen(socketPath, () => sendAddressToParent(socketPath))
