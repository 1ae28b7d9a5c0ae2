import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { globSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { pollUntil } from '@bazaar/contract'
import { Parser, type Result } from 'tap-parser'

export interface TestFileResult {
  file: string
  passed: number
  failed: number
  skipped: string[]
  /** A text for each failure, in the format of the test library tap. */
  failures: string[]
  durationMs: number
}

export interface TestFileOptions {
  /** The folder in which the test file runs. The path of the test file is relative to this folder. */
  cwd: string
  env: NodeJS.ProcessEnv
  /** The test file's process is killed after this time. */
  timeoutSeconds: number
}

/** The test library tap times out at 90 % of our own timeout, so that it can report what hangs before the process is killed. */
const tapTimeoutRatio = 0.9

/** Runs a test file with plain Node, 0.5 s faster than `tap run`. A leftover process or temporary file fails the test. */
export async function runTestFile(file: string, options: TestFileOptions): Promise<TestFileResult> {
  const { cwd, env, timeoutSeconds } = options
  const result: TestFileResult = { file, passed: 0, failed: 0, skipped: [], failures: [], durationMs: 0 }

  const fail = (text: string): void => {
    result.failed = result.failures.push(text)
  }

  const parser = new Parser()
  parser.on('pass', () => result.passed++)
  parser.on('fail', (failure: Result) => fail(textOf(failure)))
  parser.on('skip', ({ fullname, skip }: Result) =>
    result.skipped.push(skip === true ? fullname : `${fullname}: ${skip}`),
  )

  const folder = mkdtempSync(join(tmpdir(), 'bz-'))
  const began = performance.now()
  const child = spawn(process.execPath, [file], {
    cwd,
    env: { ...env, TMPDIR: folder, TAP_TIMEOUT: String(timeoutSeconds * tapTimeoutRatio) },
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: timeoutSeconds * 1000,
    killSignal: 'SIGKILL',
  })

  const exit = once(child, 'exit')
  const [[status, signal]] = await Promise.all([exit, once(child.stdout.pipe(parser), 'complete')])
  result.durationMs = performance.now() - began
  const left = await removeLeftovers(folder)
  if (result.failed > 0) return result

  if (result.durationMs >= timeoutSeconds * 1000) fail(`the file was not over after ${timeoutSeconds} s`)
  else if (status !== 0) fail(`the file ended with ${signal ?? `status ${status}`}`)
  else if (!parser.ok) fail('the file did not do all that it planned')
  else if (result.passed + result.skipped.length === 0) fail('the file has no tests')
  else if (left.length > 0) fail(`the file left behind ${left.join(', ')}`)

  return result
}

/** Formats a failed assertion as TAP text. Omits the source code excerpt, because the stack trace already points there. */
function textOf(failure: Result): string {
  const { at, source, ...diag } = failure.diag ?? {}
  return Parser.stringify([['assert', { ...failure, name: failure.fullname, diag }]]).trim()
}

/** How long processes may take to end after the test file has ended. */
const endTimeoutMs = 5000
const lookMs = 20

/** Kills the processes whose `TMPDIR` is `folder`, and deletes the folder. Returns a list of the leftover processes and files. */
async function removeLeftovers(folder: string): Promise<string[]> {
  // Finds the processes whose `TMPDIR` is `folder`. Works only on Linux; elsewhere the list is empty.
  const search = () =>
    globSync('[0-9]*', { cwd: '/proc' }).filter(pid => read(pid, 'environ').includes(`TMPDIR=${folder}`))

  // Waits for the test's processes to exit. Searches twice, because one search can miss a process that is just starting.
  await pollUntil(async () => search().length === 0 && (await sleep(lookMs).then(search)).length === 0, endTimeoutMs)
  const left = readdirSync(folder).map(name => join(folder, name))
  const pids = search()
  for (const pid of pids) left.push(`process ${pid}: ${read(pid, 'cmdline').replaceAll('\0', ' ').trim()}`)
  if (pids.length > 0) spawnSync('sh', ['-c', `kill -KILL ${pids.join(' ')}`])
  await rm(folder, { recursive: true, force: true, maxRetries: 5 }).catch(({ message }: Error) => left.push(message))

  return left
}

/** A file of a process in /proc; empty if the process has ended or belongs to another user. */
function read(pid: string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1')
  } catch {
    return ''
  }
}
