/** The timer that reports a deployed shop's health to CloudWatch, for the alarms of the AWS stack. */
import { join } from 'node:path'
import { escapeUnitVariables, quoteUnitValue, quoteUnitValueIfNeeded } from '@bazaar/cluster'
import { localFilePath } from '@bazaar/data-directory'
import { projectRoot } from '@bazaar/terminal'
import { hardeningDirectives, healthTimerUnit, type SystemdUnitOptions, type UnitFile } from './units.ts'

export interface HealthReport {
  readonly bucket: string
  readonly port: number
  /** Empty if the shop has no domain. */
  readonly publicUrl: string
  /** The variables that lead to the instance's role and to CloudWatch. */
  readonly env: Readonly<Record<string, string>>
}

const timerText = `[Unit]
Description=Bazaar: report the shop's health every minute
# This ends the reports once bazaar.target no longer wants them, as after a rollback to 3.0.
StopWhenUnneeded=yes

[Timer]
OnActiveSec=15s
OnUnitActiveSec=60s
AccuracySec=1s
`

export function renderHealthUnits(report: HealthReport, options: SystemdUnitOptions): UnitFile[] {
  const { bucket, port, publicUrl, env } = report
  const { nodePath, dataDirectory, user } = options

  const localUrl = `http://127.0.0.1:${port}`
  const program = join(projectRoot, 'packages/cli/dist/report-health.js')
  const args = [program, bucket, localFilePath(dataDirectory, 'ownerToken'), localUrl, publicUrl || localUrl]
  const variables = Object.entries(env).map(([key, value]) => `Environment=${quoteUnitValue(`${key}=${value}`)}`)

  const serviceText = `[Unit]
Description=Bazaar: report the shop's health to CloudWatch

[Service]
Type=oneshot
ExecStart=${[nodePath, ...args.map(escapeUnitVariables)].map(quoteUnitValueIfNeeded).join(' ')}
${variables.join('\n')}
User=${user}
TimeoutStartSec=120s
# Problems go to the console too, for \`bazaar deploy logs\`. systemd's own lines about each run are left out.
StandardError=journal+console
SyslogIdentifier=bazaar-health
SyslogLevel=warning
LogLevelMax=notice
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
CapabilityBoundingSet=
${hardeningDirectives}
`

  return [
    { name: healthTimerUnit, text: timerText },
    { name: healthTimerUnit.replace('.timer', '.service'), text: serviceText },
  ]
}
