import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { waitFor } from '../../../test/support/wait.ts'
import { LogOutput } from '../src/log-output.ts'

t.test('at most 100,000 lines wait behind an unfinished write, and later ones are dropped', async t => {
  const path = join(createTempDirectory(), 'log')
  const fd = openSync(path, 'a')
  t.teardown(() => closeSync(fd))

  const output = new LogOutput(fd)
  output.write('first\n')
  for (let count = 0; count < 100_000; count++) output.write('queued\n')
  output.write('dropped\n')
  output.flushSync()

  await waitFor('the unfinished write', () => readFileSync(path, 'utf8').includes('first'))
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n')
  t.equal(lines.length, 100_001)
  t.equal(lines.indexOf('dropped'), -1)
})
