import { globSync, readdirSync, readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { pollUntil } from '@bazaar/contract'

/** How long a test's processes may take to exit after the test file has ended. */
const exitTimeoutMs = 5000
const recheckDelayMs = 20

/**
 * Kills the processes whose `TMPDIR` is `tempDirectory`, and deletes the directory. Returns a description of each
 * process and file that was left. Processes are found only on Linux.
 */
export async function removeLeftovers(tempDirectory: string): Promise<string[]> {
  await pollUntil(() => haveAllProcessesExited(tempDirectory), exitTimeoutMs)

  const leftovers = readdirSync(tempDirectory).map(name => join(tempDirectory, name))
  for (const pid of findProcesses(tempDirectory)) {
    const commandLine = readProcFile(pid, 'cmdline').replaceAll('\0', ' ').trim()
    leftovers.push(`process ${pid}: ${commandLine}`)
    killIfRunning(pid)
  }

  try {
    await rm(tempDirectory, { recursive: true, force: true, maxRetries: 5 })
  } catch (error) {
    leftovers.push((error as Error).message)
  }

  return leftovers
}

/** Searches twice, because one search can miss a process that is just starting. */
async function haveAllProcessesExited(tempDirectory: string): Promise<boolean> {
  if (findProcesses(tempDirectory).length > 0) return false

  await sleep(recheckDelayMs)
  return findProcesses(tempDirectory).length === 0
}

function findProcesses(tempDirectory: string): string[] {
  const pids = globSync('[0-9]*', { cwd: '/proc' })
  return pids.filter(pid => readProcFile(pid, 'environ').includes(`TMPDIR=${tempDirectory}`))
}

function killIfRunning(pid: string): void {
  try {
    process.kill(Number(pid), 'SIGKILL')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}

/** Returns an empty string if the process has ended or belongs to another user. */
function readProcFile(pid: string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1')
  } catch {
    return ''
  }
}
