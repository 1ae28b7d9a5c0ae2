import { spawn } from 'node:child_process'
import { closeSync, mkdirSync, openSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { exitCodes } from '../terminal/index.ts'

const variable = 'BAZAAR_DETACHED'

/** True in the background process that `bazaar up --detach` starts. */
export const isDetached = process.env[variable] === '1'
delete process.env[variable]

/** Matches the start-up message of `bazaar up`, which ends with a line that begins with `stop:`. */
const greeting = /^[\s\S]*?^ {2}stop: .*\n/m
const lookMs = 100

/** Runs this command again in the background. Shows its output until the shop is open. */
export async function startDetached(data: string): Promise<void> {
  mkdirSync(join(data, 'logs'), { recursive: true })
  const path = join(data, 'logs/up.log')
  const log = openSync(path, 'a', 0o600)
  const before = statSync(path).size
  const words = process.argv.slice(1).filter(word => word !== '-d' && word !== '--detach')
  const child = spawn(process.execPath, [...process.execArgv, ...words], {
    detached: true,
    stdio: ['ignore', log, log],
    env: { ...process.env, [variable]: '1' },
  })
  closeSync(log)

  const hasEnded = () => child.exitCode !== null || child.signalCode !== null
  const output = () => readFileSync(path).subarray(before).toString()
  while (!hasEnded() && !greeting.test(output())) await sleep(lookMs)
  process.stdout.write(greeting.exec(output())?.[0] ?? output())
  if (hasEnded()) process.exitCode = child.exitCode ?? exitCodes.failed
  child.unref()
}
