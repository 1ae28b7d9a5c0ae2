import { connect, createServer, type Socket } from 'node:net'
import type { OrderRequest } from '@bazaar/contract'
import { createBaselineOrder, createRingWriter, onSocketLine, sendAddressToParent } from './helpers.ts'

/**
 * A minimal replica that measures the bare cost of writing each order to disk in two processes, a leader and a
 * follower. The leader is started with the path of the follower's socket, and responds once both have synced the order.
 *
 * Usage: bare-replica.js SOCKET FILE [FOLLOWER_SOCKET]
 */
const [socketPath, file, followerPath] = process.argv.slice(2) as [string, string, string?]

const writeAndSync = createRingWriter(file)
const follower = followerPath === undefined ? null : connect(followerPath)
let lastOrderNumber = 0

/** Numbers the orders in a batch (`line`, a JSON array), stores the batch here and on the follower, then responds. */
function handleAsLeader(line: string, peer: Socket, follower: Socket): void {
  const requests: OrderRequest[] = JSON.parse(line)
  const orders = `${JSON.stringify(requests.map(request => createBaselineOrder(request, ++lastOrderNumber)))}\n`
  follower.once('data', () => peer.write(orders))
  follower.write(orders)
  writeAndSync(Buffer.from(orders))
}

function handleAsFollower(line: string, peer: Socket): void {
  writeAndSync(Buffer.from(`${line}\n`))
  peer.write('\n')
}

const server = createServer(peer =>
  onSocketLine(peer, line => (follower === null ? handleAsFollower(line, peer) : handleAsLeader(line, peer, follower))),
)

server.listen(socketPath, () => sendAddressToParent(socketPath))
