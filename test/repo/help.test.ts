import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'

const binDirectory = join(import.meta.dirname, '../../bin')
const options = { encoding: 'utf8', env: { ...process.env, NODE_OPTIONS: '' } } as const

t.test("the saved help files match the commands' definitions", async t => {
  const { status, stderr } = spawnSync(process.execPath, [join(binDirectory, 'update-help.js'), '--check'], options)
  t.equal(status, 0, stderr.trim() || 'no file is out of date')
})

t.test('bazaar --help lists every command', async t => {
  const listed = readFileSync(join(binDirectory, 'help.txt'), 'utf8').match(/(?<=^ {2})[a-z]+/gm)
  const { stderr } = spawnSync(join(binDirectory, 'bazaar'), ['nonsense'], options)
  const available = /available commands: (.*)/.exec(stderr)?.[1]?.split(', ') ?? []

  t.ok(available.includes('up'))
  t.strictSame(listed?.toSorted(), available.toSorted())
})
