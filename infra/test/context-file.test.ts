import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createTempDirectory } from '../../test/support/temp-directory.ts'

t.test('the context file may start with a byte order mark', async t => {
  // The module finds the file by its own path, so a copy leaves this checkout's file alone.
  const directory = createTempDirectory()
  const modulePath = join(directory, 'lib/context-file.mts')
  cpSync(new URL('../lib/context-file.ts', import.meta.url), modulePath)
  writeFileSync(join(directory, 'cdk.context.json'), '\uFEFF{"orders":"token"}\r\n')

  const { readCdkContext } = await import(modulePath)
  t.strictSame(readCdkContext(), { orders: 'token' })
})
