import { type Alert, alertKinds, CoalescedCall, waitAtMost } from '@bazaar/contract'
import { type BackgroundDeps, BackgroundTask } from '../tasks/background-task.ts'

/** How long the list waits for a source. A slower one contributes what it last reported, as it does after a failure. */
export const alertSourceTimeoutMs = 1000

/** How old a list `listRecent` accepts. It is a little longer than the pause between the background updates. */
const maxRecentAgeMs = 6000

/** After this long, a read is given up, and the next list starts another. It outlasts the deadline of any request. */
export const maxAlertReadMs = 30_000

export type AlertSource = () => Alert[] | Promise<Alert[]>

interface SourceState {
  readonly read: AlertSource
  lastAlerts: Alert[]
  readonly task: BackgroundTask
  /** The read in progress. A source that hangs isn't asked again until it responds or is given up. */
  pending: Promise<void> | null
  isOverdue: boolean
}

/** The one list of what needs attention. It responds during an outage too, which is when it matters most. */
export class AlertCenter {
  readonly #deps: BackgroundDeps
  readonly #sources: SourceState[] = []
  readonly #listing = new CoalescedCall(() => this.#list())
  #listedAtMs = Number.NEGATIVE_INFINITY

  constructor(deps: BackgroundDeps) {
    this.#deps = deps
  }

  addSource(read: AlertSource): void {
    const task = new BackgroundTask('update the alerts', this.#deps)
    this.#sources.push({ read, task, lastAlerts: [], pending: null, isOverdue: false })
  }

  /** All alerts, whoever may see them, most urgent first. Never rejects. */
  list(): Promise<Alert[]> {
    return this.#listing.run()
  }

  /** Like `list`, but reuses a recent result, because a new one wakes every process. */
  async listRecent(): Promise<Alert[]> {
    return this.#deps.clock.now() - this.#listedAtMs < maxRecentAgeMs ? this.latest : this.list()
  }

  /** The alerts as of the last `list`, for callers that can't wait. */
  get latest(): Alert[] {
    return this.#sources.flatMap(({ lastAlerts }) => lastAlerts).sort(compareAlerts)
  }

  async #list(): Promise<Alert[]> {
    const responsive = this.#sources.filter(({ isOverdue }) => !isOverdue)
    await waitAtMost(
      this.#deps.clock,
      alertSourceTimeoutMs,
      Promise.all(responsive.map(source => this.#refresh(source))),
    )

    for (const source of responsive) source.isOverdue = source.pending !== null
    this.#listedAtMs = this.#deps.clock.now()
    return this.latest
  }

  #refresh(source: SourceState): Promise<void> {
    source.pending ??= this.#read(source).finally(() => {
      source.pending = null
      source.isOverdue = false
    })
    return source.pending
  }

  async #read(source: SourceState): Promise<void> {
    await source.task.attempt(async () => {
      const alerts = await waitAtMost(this.#deps.clock, maxAlertReadMs, Promise.resolve(source.read()))
      if (alerts === undefined) throw new Error(`a source didn't respond within ${maxAlertReadMs / 1000} s`)

      source.lastAlerts = alerts
    })
  }
}

/** Deadlines come first, the nearest at the top. The rest is ordered by kind, then oldest first. */
function compareAlerts(a: Alert, b: Alert): number {
  const getDeadline = ({ deadline }: Alert) => (deadline === undefined ? Number.MAX_SAFE_INTEGER : Date.parse(deadline))

  return (
    getDeadline(a) - getDeadline(b) ||
    alertKinds.indexOf(a.kind) - alertKinds.indexOf(b.kind) ||
    Date.parse(a.since) - Date.parse(b.since) ||
    (a.order ?? 0) - (b.order ?? 0)
  )
}
