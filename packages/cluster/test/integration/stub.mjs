// A stub service for the supervisor tests. `STUB=crash` makes it exit, `STUB=greedy` makes it fill its heap, and
// `STUB=stubborn` makes it ignore SIGTERM.
import { rmSync } from 'node:fs'
import { createServer } from 'node:http'

const { BAZAAR_NAME: name, BAZAAR_DATA: data, BAZAAR_CACHE, ADMIN_TOKEN, STUB } = process.env
process.stdin.resume().on('end', () => process.exit(0))
const inherited = { BAZAAR_CACHE, ADMIN_TOKEN }
console.log(JSON.stringify({ name, cwd: process.cwd(), supervised: process.env.BAZAAR_SUPERVISED, ...inherited }))

if (STUB === 'crash') {
  console.error('simulated crash')
  process.exit(3)
}

const hoard = []
while (STUB === 'greedy') hoard.push(new Array(10_000).fill(0))

process.on('SIGTERM', () => {
  if (STUB === 'stubborn') return
  console.log('received SIGTERM')
  process.exit(0)
})

const socket = `${data}/${name}.sock`
rmSync(socket, { force: true })

const status = {
  role: name === 'order-2' ? 'leader' : 'follower',
  term: 4,
  lastIndex: 7,
  commitIndex: 6,
  appliedIndex: 6,
  rssMiB: 50,
}

createServer((_request, response) => response.end(JSON.stringify(status))).listen(socket)
