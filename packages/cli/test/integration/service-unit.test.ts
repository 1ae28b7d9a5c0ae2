import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import '../../../../test/support/build.ts'

t.test('the service unit survives a Node upgrade and lets the supervisor stop the other processes', async t => {
  const main = fileURLToPath(new URL('../../dist/main.js', import.meta.url))
  const args = ['service', 'install', '--print', '--data', '/srv/my shop']
  const { stdout } = spawnSync(process.execPath, [main, ...args], { encoding: 'utf8' })
  t.match(stdout, /\nExecStart="\S+\/node" "\S+" up\n/)
  t.notMatch(stdout, /\nExecStart="[^"]*\d+\.\d+/, 'the path has no version number')
  t.match(stdout, '\nKillMode=mixed\nOOMPolicy=continue\n')
})
