import { type Alert, alertKinds, type Clock, CoalescedCall, sleep } from '@bazaar/contract'

/** How long the list waits for a source. A slower one contributes what it last reported, as it does after a failure. */
export const alertSourceTimeoutMs = 1000

export type AlertSource = () => Alert[] | Promise<Alert[]>

interface SourceState {
  readonly read: AlertSource
  lastAlerts: Alert[]
  lastProblem: string
  /** The read in progress. A source that hangs isn't asked again until it has responded. */
  pending: Promise<void> | null
  isOverdue: boolean
}

export interface AlertCenterDeps {
  readonly clock: Clock
  readonly warn: (message: string) => void
}

/** The one list of what needs attention. It responds during an outage too, which is when it matters most. */
export class AlertCenter {
  readonly #deps: AlertCenterDeps
  readonly #sources: SourceState[] = []
  readonly #listing = new CoalescedCall(() => this.#list())

  constructor(deps: AlertCenterDeps) {
    this.#deps = deps
  }

  addSource(read: AlertSource): void {
    this.#sources.push({ read, lastAlerts: [], lastProblem: '', pending: null, isOverdue: false })
  }

  /** All alerts, whoever may see them, most urgent first. Never rejects. */
  list(): Promise<Alert[]> {
    return this.#listing.run()
  }

  /** The alerts as of the last `list`, for callers that can't wait. */
  get latest(): Alert[] {
    return this.#sources.flatMap(({ lastAlerts }) => lastAlerts).sort(compareAlerts)
  }

  async #list(): Promise<Alert[]> {
    const responsive = this.#sources.filter(({ isOverdue }) => !isOverdue)
    const finished = new AbortController()

    void Promise.all(responsive.map(source => this.#refresh(source))).then(() => finished.abort())
    await sleep(this.#deps.clock, alertSourceTimeoutMs, finished.signal)

    for (const source of responsive) source.isOverdue = source.pending !== null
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
    try {
      source.lastAlerts = await source.read()
      source.lastProblem = ''
    } catch (error) {
      const { message } = error as Error
      if (message !== source.lastProblem) this.#deps.warn(`couldn't update the alerts: ${message}`)
      source.lastProblem = message
    }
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
