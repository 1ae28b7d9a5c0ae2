import { existsSync } from 'node:fs'
import t from 'tap'
import { ProcessOutput } from '../../src/supervisor/process-output.ts'

t.test('a full disk only drops log lines', { skip: !existsSync('/dev/full') }, async t => {
  const log = new ProcessOutput('/dev/full')
  log.write(Buffer.from('Error: no room\n'))
  t.equal(log.lastError, 'Error: no room')
  log.close()
})
