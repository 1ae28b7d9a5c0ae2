import { globSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

/** How long a test's processes may take to exit after the test file has ended. */
const exitTimeoutMs = 5000
const recheckDelayMs = 50

/**
 * Kills the processes whose `TMPDIR` is `directory`, and deletes the directory. Returns a description of each process
 * and file that was left. Processes are found only on Linux.
 *
 * @param {string} directory
 */
export async function removeLeftovers(directory) {
  const deadline = Date.now() + exitTimeoutMs
  while (findProcesses(directory).length > 0 && Date.now() < deadline) await sleep(recheckDelayMs)

  const leftovers = readdirSync(directory)
  try {
    for (const pid of findProcesses(directory)) {
      leftovers.push(`process ${pid}: ${readProcFile(pid, 'cmdline').replaceAll('\0', ' ').trim()}`)
      process.kill(Number(pid), 'SIGKILL')
    }
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
  } catch (error) {
    leftovers.push(String(error))
  }

  return leftovers
}

/** @param {string} directory */
function findProcesses(directory) {
  const pids = globSync('[0-9]*', { cwd: '/proc' })
  return pids.filter(pid => readProcFile(pid, 'environ').includes(`TMPDIR=${directory}`))
}

/**
 * Returns an empty string if the process has ended or belongs to another user.
 *
 * @param {string} pid
 * @param {string} file
 */
function readProcFile(pid, file) {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1')
  } catch {
    return ''
  }
}
