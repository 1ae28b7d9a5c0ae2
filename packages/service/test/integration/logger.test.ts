import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import t, { type Test } from 'tap'
import { waitFor } from '../../../../test/support/wait.ts'

/** These lines take about 2 MB, which is more than a pipe holds. */
const manyLines = 20_000

type Ending = 'exit' | 'fatal' | 'idle'

function startFixture(t: Test, lineCount: number, ending: Ending): ChildProcessWithoutNullStreams {
  const fixture = fileURLToPath(new URL('logger.fixture.ts', import.meta.url))
  const child = spawn(process.execPath, [fixture, String(lineCount), ending], { env: {} })
  t.teardown(() => child.kill('SIGKILL'))
  return child
}

async function logUnread(child: ChildProcessWithoutNullStreams): Promise<void> {
  child.stdin.end()
  await once(child.stderr, 'data')
}

async function waitForExitCode(child: ChildProcessWithoutNullStreams): Promise<number | null> {
  await waitFor('the process to exit', () => child.exitCode !== null)
  return child.exitCode
}

const endings: [Ending, exitCode: number][] = [
  ['exit', 3],
  ['fatal', 3],
  ['idle', 0],
]

for (const [ending, exitCode] of endings) {
  t.test(`a process ends although nobody is left to read its last lines (${ending})`, async t => {
    const child = startFixture(t, 2, ending)
    await once(child.stdout.destroy(), 'close')
    child.stdin.end()
    t.equal(await waitForExitCode(child), exitCode)
  })
}

t.test('an exiting process stops waiting for a stalled reader that dies', async t => {
  const child = startFixture(t, manyLines, 'exit')
  await logUnread(child)
  child.stdout.destroy()
  t.equal(await waitForExitCode(child), 3)
})

t.test('an exiting process waits for a slow reader to take its last line', async t => {
  const child = startFixture(t, manyLines, 'fatal')
  await logUnread(child)
  t.match(await text(child.stdout), '"msg":"something broke"}\n')
})

t.test('the fatal line arrives although the queue is full, and every other line arrives or is counted', async t => {
  const child = startFixture(t, 150_000, 'fatal')
  await logUnread(child)

  const lines = (await text(child.stdout)).trimEnd().split('\n')
  const messages: string[] = lines.map(line => JSON.parse(line).msg)
  t.equal(messages.pop(), 'something broke')

  let nextNumber = 1
  const firstWrongMessage = messages.find(message => {
    const gap = /^dropped (\d+) log lines/.exec(message)
    if (gap === null) return message !== `línea ${nextNumber++}`

    nextNumber += Number(gap[1])
    return false
  })
  t.equal(firstWrongMessage, undefined)
  t.equal(nextNumber, 150_001)
})

t.test("a stalled reader doesn't block the process, and later gets every line in order", async t => {
  const child = startFixture(t, manyLines, 'idle')
  await logUnread(child)

  const lines = (await text(child.stdout)).trimEnd().split('\n')
  const firstWrongLine = lines.find((line, index) => JSON.parse(line).msg !== `línea ${index + 1}`)
  t.equal(firstWrongLine, undefined)
  t.equal(lines.length, 20_000)
})
