import t from 'tap'
import { tuneGarbageCollector } from '../../tools/build/memory.js'

function tune(mebibytes: number, env = {}) {
  tuneGarbageCollector(env, mebibytes * 1024 * 1024)
  return env
}

t.test('below 3 GiB, the build saves memory', async t => {
  for (const mebibytes of [512, 949, 3071]) t.strictSame(tune(mebibytes), { GOMEMLIMIT: '256MiB' }, `${mebibytes} MiB`)
})

t.test('from 3 GiB on, it collects less often, within a limit that grows with the memory', async t => {
  t.strictSame(tune(3072), { GOGC: '400', GOMEMLIMIT: '768MiB' })
  t.strictSame(tune(15_987.5), { GOGC: '400', GOMEMLIMIT: '3996MiB' }, 'Go rejects a fraction')
})

t.test("a caller's own values stay", async t => {
  for (const mebibytes of [949, 8192]) {
    t.strictSame(tune(mebibytes, { GOGC: '50', GOMEMLIMIT: 'off' }), { GOGC: '50', GOMEMLIMIT: 'off' })
  }
})
