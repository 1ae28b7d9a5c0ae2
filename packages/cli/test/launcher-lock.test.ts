import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readlinkSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'

const script = join(import.meta.dirname, '../../../bin/launcher/lock.sh')

/** Takes the lock after running `setup`. A launcher that would wait exits with status 3. */
function tryLock(directory: string, setup = ':') {
  const functions = 'fail() { echo "$*" >&2; exit 1; }; sleep() { exit 3; }'
  const commands = `state_dir=$1; . "$0"; ${functions}; ${setup}; lock_with_symlink`
  return spawnSync('sh', ['-euc', commands, script, directory], { encoding: 'utf8', timeout: 20_000 })
}

t.test("without flock, a dead process's lock is taken, but not that of another user's process", async t => {
  const directory = createTempDirectory()
  const lock = join(directory, 'owner')
  const exited = tryLock(directory)
  t.equal(readlinkSync(lock), String(exited.pid))

  // Root may signal every process, so this stands in for the kernel's refusal.
  const refused = tryLock(directory, 'kill() { echo "sh: kill: Operation not permitted" >&2; return 1; }')
  t.strictSame([refused.status, readlinkSync(lock)], [3, String(exited.pid)])

  const next = tryLock(directory)
  t.strictSame([next.status, readlinkSync(lock)], [0, String(next.pid)])
})

t.test('without flock, a full disk ends the launcher with the reason', async t => {
  const directory = createTempDirectory()
  const { status, stderr } = tryLock(directory, 'ln() { echo "ln: No space left on device" >&2; return 1; }')
  t.strictSame([status, stderr], [1, `can't lock ${directory}: ln: No space left on device\n`])
})

t.test('without flock, a lock that is released just after the first attempt is taken', async t => {
  const setup = 'ln() { ! mkdir "$state_dir/tried" && command ln "$@"; }'
  t.hasStrict(tryLock(createTempDirectory(), setup), { status: 0, stderr: '' })
})

t.test('without flock, a waiting launcher names the lock, and goes on once it is deleted', async t => {
  const directory = createTempDirectory()
  const lock = join(directory, 'owner')
  symlinkSync(String(process.pid), lock)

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
