import { connect, createServer, type Socket } from 'node:net'
import type { OrderRequest } from '@bazaar/contract'
import { announce, bareOrder, onLines, openRing } from './bare-parts.ts'

/**
 * A minimal replica for benchmarks. It shows what it costs just to store each order in two processes. With NEXT, the follower's
 * socket, it is the leader: it numbers the orders, and responds once both processes have synced them.
 *
 * Usage: bare-replica.js SOCKET FILE [NEXT]
 */
const [socketPath, file, nextPath] = process.argv.slice(2) as [string, string, string?]

const write = openRing(file)
const follower = nextPath === undefined ? null : connect(nextPath)
let number = 0

/** The leader's work on a batch of orders (one line of JSON): stores and replicates it. Batches never overlap. */
function lead(line: string, peer: Socket, follower: Socket): void {
  const requests: OrderRequest[] = JSON.parse(line)
  const orders = `${JSON.stringify(requests.map(request => bareOrder(request, ++number)))}\n`
  follower.once('data', () => peer.write(orders))
  follower.write(orders)
  write(Buffer.from(orders))
}

function follow(line: string, peer: Socket): void {
  write(Buffer.from(`${line}\n`))
  peer.write('\n')
}

const server = createServer(peer => onLines(peer, line => (follower === null ? follow(line, peer) : lead(line, peer, follower))))
server.listen(socketPath, () => announce(socketPath))
