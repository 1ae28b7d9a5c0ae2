import t from 'tap'
import { toDiskSpace } from '../src/disk-space.ts'

t.test("a disk's blocks are counted in its fragment size, as on Docker Desktop's bind mounts", async t => {
  const space = toDiskSpace({ bsize: 1_048_576, frsize: 4096, blocks: 1000, bavail: 10 })
  t.strictSame(space, { freeBytes: 40_960, totalBytes: 4_096_000 })
})
