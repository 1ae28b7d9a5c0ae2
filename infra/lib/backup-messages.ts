/** What a deployment says about its backups, its alarms, and a restore. */
import { hasBackups, type StackSettings } from './settings.ts'

export const missingEmailAdvice = 'nobody would be told: deploy with --alarm-email ADDRESS (cdk: -c alarmEmail=ADDRESS)'

export function describeBackups(settings: StackSettings): string {
  if (settings.backups === 'off') return 'off, and so are the alarms'

  if (!hasBackups(settings)) {
    const reason = settings.domain === null ? 'has no domain' : 'has its own instance profile'
    return `no backups or alarms, because the stack ${reason}. To get them, deploy with --backups on (cdk: -c backups=on)`
  }

  return settings.commitPredatesBackups
    ? "no backups or alarms, because this commit is from before 4.0. The stack's bucket stays, but gets no backups"
    : "continuous, to the stack's bucket, which outlives the stack"
}

export function describeAlarmEmail(email: string | null): string {
  return email === null ? missingEmailAdvice : `${email} gets the alarms once you confirm the email that AWS sent there`
}

/** Returns null unless the deployment fills a new volume from a bucket. */
export function describeRestore({ restore, adminToken, instanceProfile }: StackSettings): string | null {
  if (restore === null) return null

  const state = restore.until === null ? 'in its latest state' : `until ${restore.until}`
  const lines = [
    `The shop is restored onto a new volume from ${restore.source}, ${state}, and starts paused.`,
    'If it is the real shop, sign in and click "Confirm this is the real shop". Until then, it makes no backups.',
  ]
  if (adminToken === null) {
    lines.push('Without --admin-token, you must enter the Stripe API key, the email password and the webhooks again.')
  }
  if (instanceProfile !== null) {
    lines.push(`The role of ${instanceProfile} needs s3:ListBucket and s3:GetObject for ${restore.bucket}.`)
  }

  return lines.join('\n')
}
