import { totalmem } from 'node:os'
import t from 'tap'
import { getServerMemoryBytes } from '../src/config/server-memory.ts'

t.test("a container's limit is the server's memory, but a systemd unit's isn't", async t => {
  let limitBytes = 256 * 2 ** 20
  t.capture(process, 'constrainedMemory', () => limitBytes)
  t.equal(getServerMemoryBytes({}), 268_435_456)
  t.equal(getServerMemoryBytes({ INVOCATION_ID: '4f0c' }), totalmem())

  // Node reports a missing limit in either way.
  for (limitBytes of [0, 2 ** 64]) t.equal(getServerMemoryBytes({}), totalmem())
})
