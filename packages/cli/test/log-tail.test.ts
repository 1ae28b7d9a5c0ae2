import { appendFileSync, mkdirSync, renameSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { LogTail } from '../src/commands/log-tail.ts'
import { rotateDetachedLog } from '../src/startup/detach.ts'

/** Starts to follow a log that has one line, next to an older log from an earlier rotation. */
function followLog(t: Test): { dataDirectory: string; path: string; tail: LogTail } {
  const dataDirectory = createTempDirectory()
  const path = join(dataDirectory, 'logs/up.log')
  mkdirSync(join(dataDirectory, 'logs'))
  writeFileSync(`${path}.1`, 'a line from before the earlier rotation\n')
  writeFileSync(path, 'the first line\n')

  const tail = new LogTail(path)
  t.teardown(() => tail.close())
  t.strictSame(tail.readNewLines(), ['the first line'])

  return { dataDirectory, path, tail }
}

t.test('no line is lost when the log is renamed, even if that splits a character', async t => {
  const { path, tail } = followLog(t)
  const splitLine = Buffer.from('línea\n')
  appendFileSync(path, 'before\n')
  appendFileSync(path, splitLine.subarray(0, 2))
  renameSync(path, `${path}.1`)
  writeFileSync(path, splitLine.subarray(2))
  t.strictSame(tail.readNewLines(), ['before', 'línea'])

  appendFileSync(path, 'after\n')
  t.strictSame(tail.readNewLines(), ['after'])
})

t.test('no line is lost when the log is copied and emptied', async t => {
  const { dataDirectory, path, tail } = followLog(t)
  appendFileSync(path, `${'x'.repeat(4 * 1024 * 1024)}\n`)
  t.equal(tail.readNewLines().length, 1)

  appendFileSync(path, 'before\n')
  rotateDetachedLog(dataDirectory)
  appendFileSync(path, 'after\n')
  t.strictSame(tail.readNewLines(), ['before', 'after'])
})

t.test("a log that is emptied by hand doesn't bring back the lines of an earlier rotation", async t => {
  const { path, tail } = followLog(t)
  truncateSync(path)
  appendFileSync(path, 'after\n')
  t.strictSame(tail.readNewLines(), ['after'])
})
