import { type Alert, type AlertKind, dayMs } from '@bazaar/contract'

/** The shortest time between two emails about new orders, or about alerts of one kind. */
export const digestIntervalMs = 15 * 60_000

/** How long an alert must be gone to count as new again. Alerts flicker while a server starts or takes over. */
const flickerMs = 60 * 60_000

/** How often the seller is reminded of a lasting alert that endangers data. */
const reminderIntervalMs = 7 * dayMs

const kindsThatEndangerData: ReadonlySet<AlertKind> = new Set([
  'orders-lost',
  'record-lost',
  'record-unreadable',
  'disk-low',
  'replica-down',
  'backup-failed',
  'backup-behind',
  'backup-conflict',
  'backup-missing',
])

/** Which alerts the seller knows of. Times are in ms since 1970. */
export interface AlertNotices {
  /** For each alert that was emailed: null while it lasts, and then the time at which it went away. */
  readonly known: Readonly<Record<string, number | null>>
  /** When each kind was last emailed. */
  readonly sentAt: Readonly<Record<string, number>>
}

/** Whether orders can't be taken or stored. The job runner may have stopped too, so it doesn't email these. */
export function isOutageAlert({ kind, cause }: Alert): boolean {
  if (kind === 'replica-down') return cause !== 'degraded' && cause !== 'disk-hung'
  return kind === 'disk-low' && cause === 'full'
}

/** Notes which known alerts have gone away or come back, and forgets those that have been gone for long. */
export function observeAlerts(
  notices: AlertNotices,
  alerts: readonly Alert[],
  now: number,
  forgetAfterMs = flickerMs,
): AlertNotices {
  const currentKeys = new Set(alerts.map(getNoticeKey))
  const known: Record<string, number | null> = {}

  for (const [key, goneAt] of Object.entries(notices.known)) {
    const isForgotten = goneAt !== null && Math.abs(now - goneAt) >= forgetAfterMs
    if (!isForgotten) known[key] = currentKeys.has(key) ? null : (goneAt ?? now)
  }

  return { ...notices, known }
}

/** Returns the new alerts of each kind that hasn't been emailed lately, and those that need a reminder. */
export function findDueAlerts({ known, sentAt }: AlertNotices, alerts: readonly Alert[], now: number): Alert[] {
  const isNewAndDue = (alert: Alert) => !(getNoticeKey(alert) in known) && isDigestDue(sentAt[alert.kind], now)

  // Every email about a kind starts its week again, so it has to include the kind's lasting alerts.
  const dueKinds = new Set(alerts.filter(isNewAndDue).map(({ kind }) => kind))
  const needsReminder = ({ kind }: Alert) =>
    kindsThatEndangerData.has(kind) &&
    (dueKinds.has(kind) || Math.abs(now - (sentAt[kind] ?? now)) >= reminderIntervalMs)

  return alerts.filter(alert => isNewAndDue(alert) || needsReminder(alert))
}

export function markAlertsSent({ known, sentAt }: AlertNotices, alerts: readonly Alert[], now: number): AlertNotices {
  return {
    known: { ...known, ...Object.fromEntries(alerts.map(alert => [getNoticeKey(alert), null])) },
    sentAt: { ...sentAt, ...Object.fromEntries(alerts.map(({ kind }) => [kind, now])) },
  }
}

export function isDigestDue(lastSentAt: number | undefined, now: number): boolean {
  return lastSentAt === undefined || Math.abs(now - lastSentAt) >= digestIntervalMs
}

/** It leaves out the message and `since`, which can differ between servers. */
export function getNoticeKey({ kind, order, cause, subject }: Alert): string {
  return [kind, order, cause, subject].join(' ')
}
