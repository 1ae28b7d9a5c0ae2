/** The two checks behind the stack's alarms. Each returns what is wrong, or null. */
import { readFile } from 'node:fs/promises'
import type { Alert, BackupStatus } from '@bazaar/contract'

/** This is longer than the shop's own request timeout of 10 seconds. */
const shopTimeoutMs = 15_000

export async function findReadyProblem(url: string): Promise<string | null> {
  try {
    // A domain that leads elsewhere may answer every path with a page.
    const { status } = await fetchJson<{ status?: string }>(`${url}/ready`)
    return status === 'ready' ? null : `${url}/ready isn't the shop's`
  } catch (error) {
    return describeError(error)
  }
}

/** A paused shop raises no backup alerts, although it doesn't back up. A shop that can't be asked isn't current. */
export async function findBackupProblem(url: string, tokenFile: string, location: string): Promise<string | null> {
  try {
    const headers = { authorization: `Bearer ${(await readFile(tokenFile, 'utf8')).trim()}` }
    const { data: status } = await fetchJson<{ data: BackupStatus }>(`${url}/backups`, headers)
    if (status.isPaused) return 'the shop is paused'

    // An alert about the admin's bucket says nothing about this one. `backup-missing` has no subject.
    const { data: alerts } = await fetchJson<{ data: Alert[] }>(`${url}/alerts`, headers)
    const alert = alerts.find(({ kind, subject = location }) => kind.startsWith('backup-') && subject === location)
    if (alert !== undefined) return alert.message

    const destination = status.destinations.find(each => each.source === 'option' && each.location === location)
    return destination?.backups.length ? null : `${location} has no backup`
  } catch (error) {
    return describeError(error)
  }
}

async function fetchJson<Body>(url: string, headers: Record<string, string> = {}): Promise<Body> {
  const response = await fetch(url, { headers, redirect: 'error', signal: AbortSignal.timeout(shopTimeoutMs) })
  const text = await response.text()
  if (!response.ok) throw new Error(`${url} responded with ${response.status}`)

  return JSON.parse(text)
}

/** The message of a failed `fetch` is only "fetch failed". Its cause has the reason. */
function describeError(error: unknown): string {
  const { message, cause } = error as Error
  return cause instanceof Error ? cause.message || message : message
}
