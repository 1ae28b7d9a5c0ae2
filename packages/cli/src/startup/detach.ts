import { spawn } from 'node:child_process'
import { closeSync, mkdirSync, openSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { localFilePath } from '@bazaar/data-directory'
import { exitCodes } from '../terminal/index.ts'

const detachedVariable = 'BAZAAR_DETACHED'

/** True in the background process that `bazaar up --detach` starts. */
export const isDetached = process.env[detachedVariable] === '1'
delete process.env[detachedVariable]

/** Matches the startup banner of `bazaar up`, whose last line starts with `stop:`. */
const bannerPattern = /^[\s\S]*?^ {2}stop: .*\n/m
const pollIntervalMs = 100

/** Reruns this command in the background, waits until the shop is ready, and prints its startup banner. */
export async function startDetached(dataDirectory: string): Promise<void> {
  mkdirSync(localFilePath(dataDirectory, 'processLogs'), { recursive: true })
  const logPath = join(dataDirectory, 'logs/up.log')
  const logFd = openSync(logPath, 'a', 0o600)
  const startOffset = statSync(logPath).size

  const args = process.argv.slice(1).filter(arg => arg !== '-d' && arg !== '--detach')
  const child = spawn(process.execPath, [...process.execArgv, ...args], {
    detached: true,
    stdio: ['ignore', logFd, logFd],
    env: { ...process.env, [detachedVariable]: '1' },
  })
  closeSync(logFd)

  const hasExited = () => child.exitCode !== null || child.signalCode !== null
  const readOutput = () => readFileSync(logPath).subarray(startOffset).toString()
  while (!hasExited() && !bannerPattern.test(readOutput())) await sleep(pollIntervalMs)

  process.stdout.write(bannerPattern.exec(readOutput())?.[0] ?? readOutput())
  if (hasExited()) process.exitCode = child.exitCode ?? exitCodes.failed
  child.unref()
}
