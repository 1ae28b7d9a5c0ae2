import { connect, createServer, type Socket } from 'node:net'
import type { OrderRequest } from '@bazaar/contract'
import { announce, bareOrder, onLines, openRing } from './bare-parts.ts'

/**
 * The leader or the follower of the bare chain. They show how long it takes to pass an order on and to store it twice, without
 * rules or elections. The leader gets the follower's socket (NEXT), numbers the orders, and answers when both have them on disk.
 *
 * Usage: bare-replica.js SOCKET FILE [NEXT]
 */
const [socketPath, file, nextPath] = process.argv.slice(2) as [string, string, string?]

const write = openRing(file)
const follower = nextPath === undefined ? null : connect(nextPath)
let number = 0

/** Handles a line of orders. bare-server.ts sends the next line only after the answer. */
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
