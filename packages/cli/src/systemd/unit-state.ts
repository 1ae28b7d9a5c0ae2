import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { ClusterError, readUnitProperty, runSystemctl } from '@bazaar/cluster'

/** How many lines of the journal to show when a unit fails to start. */
const maxJournalLines = 30

/** Returns the systemd service whose main process is `pid`, or null if systemd didn't start that process. */
export function findUnitByPid(pid: number): string | null {
  const cgroupPath = `/proc/${pid}/cgroup`
  if (!existsSync(cgroupPath)) return null

  const unit = /[^/\n]+\.service$/m.exec(readFileSync(cgroupPath, 'utf8'))?.[0]
  if (unit === undefined) return null

  return Number(readUnitProperty(unit, 'MainPID')) === pid ? unit : null
}

export function isUnitActive(unit: string): boolean {
  return readUnitProperty(unit, 'ActiveState') === 'active'
}

/** Waits until the unit is ready. If it fails, the error includes what it logged. */
export function startUnit(unit: string, action: 'start' | 'restart' | 'reload-or-restart'): void {
  const since = `--since=@${Math.floor(Date.now() / 1000)}`

  try {
    runSystemctl(action, unit)
  } catch {
    const lines = readFailedRun(unit, since)
    throw new ClusterError('NOT_READY', `${unit}.service failed to start; its log ends with:\n  ${lines.join('\n  ')}`)
  }
}

function readFailedRun(unit: string, since: string): string[] {
  spawnSync('journalctl', ['--sync'])
  const options = [`--unit=${unit}`, since, '--output=cat', '--no-pager', '--quiet']
  const { stdout } = spawnSync('journalctl', options, { encoding: 'utf8' })

  // Leave out what the previous run logged as it stopped, and systemd's later attempts. `--lines` can't do this:
  // together with `--since`, some versions of journalctl return the first lines instead of the last.
  const runs = (stdout ?? '').trim().split(/\n(?=Starting )/)
  const failedRun = runs.find(run => run.startsWith('Starting ')) ?? runs.join('\n')
  return failedRun.split('\n').slice(-maxJournalLines)
}
