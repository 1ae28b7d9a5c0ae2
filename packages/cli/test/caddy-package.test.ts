import { readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { installCaddyWithApt } from '../src/systemd/caddy-package.ts'

/** Puts an apt-get on the PATH that finds Caddy only after an update, which runs this script. Returns its calls. */
function mockApt(updateScript: string): () => string[] {
  const directory = createTempDirectory()
  const script = `#!/bin/sh
cd ${directory} && echo "$4" >>calls
case $4 in
  install) [ -e lists ] || { echo 'E: Unable to locate package caddy' >&2; exit 100; } ;;
  update) ${updateScript} ;;
esac
`
  writeFileSync(join(directory, 'apt-get'), script, { mode: 0o755 })
  process.env.PATH = directory + delimiter + process.env.PATH

  return () => readFileSync(join(directory, 'calls'), 'utf8').trim().split('\n')
}

t.beforeEach(t => void t.capture(console, 'log'))

t.test('the update waits for another run of apt that holds the lock of the package lists', async t => {
  const locked = "echo 'E: Could not get lock /var/lib/apt/lists/lock. It is held by process 7' >&2; exit 100"
  const listCalls = mockApt(`if [ -e released ]; then touch lists; else touch released; ${locked}; fi`)

  await installCaddyWithApt()
  t.strictSame(listCalls(), ['--version', 'install', 'update', 'update', 'install'])
})

t.test("a failed update is reported if Caddy can't be installed", async t => {
  mockApt("echo 'W: Temporary failure resolving mirror.example' >&2")
  const message = /again:\n {2}W: Temporary failure resolving mirror.example\n {2}E: Unable to locate package caddy$/
  await t.rejects(installCaddyWithApt(), { message })

  mockApt("touch lists; echo 'E: The repository of another program is not signed' >&2; exit 100")
  await t.resolves(installCaddyWithApt())
})
