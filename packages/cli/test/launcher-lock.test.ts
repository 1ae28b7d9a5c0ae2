import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'

t.test('without flock, a waiting launcher names the lock, and goes on once it is deleted', async t => {
  const directory = createTempDirectory()
  const lock = join(directory, 'owner')
  symlinkSync(String(process.pid), lock)

  const script = join(import.meta.dirname, '../../../bin/launcher/lock.sh')
  const launcher = spawn('sh', ['-euc', 'state_dir=$1; . "$0"; lock_with_symlink', script, directory])
  t.teardown(() => launcher.kill())

  const [message] = await once(launcher.stderr, 'data', { signal: AbortSignal.timeout(20_000) })
  t.equal(
    String(message),
    `bazaar: waiting for process ${process.pid} to finish installing or building; if it isn't bazaar, delete ${lock}\n`,
  )

  rmSync(lock)
  t.strictSame(await once(launcher, 'exit'), [0, null])
})
