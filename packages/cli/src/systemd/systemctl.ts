import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'

/** Reads one property of a systemd unit. Returns an empty string if systemd isn't installed. */
export function readUnitProperty(unit: string, property: string): string {
  const { stdout } = spawnSync('systemctl', ['show', `--property=${property}`, '--value', unit], { encoding: 'utf8' })
  return stdout?.trim() ?? ''
}

/** Returns the systemd service whose main process is `pid`, or null if systemd didn't start that process. */
export function findUnitByPid(pid: number): string | null {
  const cgroupPath = `/proc/${pid}/cgroup`
  if (!existsSync(cgroupPath)) return null

  const unit = /[^/\n]+\.service$/m.exec(readFileSync(cgroupPath, 'utf8'))?.[0]
  if (unit === undefined) return null

  return Number(readUnitProperty(unit, 'MainPID')) === pid ? unit : null
}
