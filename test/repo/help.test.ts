import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'

const binDirectory = join(import.meta.dirname, '../../bin')
const options = { encoding: 'utf8', env: { ...process.env, NODE_OPTIONS: '' } } as const

t.test("the saved help files match the commands' definitions", async t => {
  const { status, stderr } = spawnSync(process.execPath, [join(binDirectory, 'update-help.js'), '--check'], options)
  t.equal(status, 0, stderr.trim() || 'no file is out of date')
})

t.test("every command's help fits in 80 columns", async t => {
  for (const file of readdirSync(join(binDirectory, 'help'))) {
    const lines = readFileSync(join(binDirectory, 'help', file), 'utf8').split('\n')
    const longLines = lines.filter(line => line.length > 80)
    t.strictSame(longLines, [], file)
  }
})
