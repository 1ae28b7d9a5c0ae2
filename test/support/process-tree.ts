import { spawnSync } from 'node:child_process'

export function listProcessTree(pid: number): number[] {
  const { stdout } = spawnSync('pgrep', ['-P', String(pid)], { encoding: 'latin1' })
  const childPids = stdout.match(/\d+/g)?.map(Number) ?? []

  return [pid, ...childPids.flatMap(listProcessTree)]
}

export function killIfRunning(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}
