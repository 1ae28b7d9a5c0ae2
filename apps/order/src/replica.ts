import { type Clock, type OrderStatus, ownZone, sleep, zoneName } from '@bazaar/contract'
import { ClockWatch } from './clock-watch.ts'
import { LogFeed } from './log/log-feed.ts'
import type { OpenLog, ReplicatedLog } from './log/replicated-log.ts'
import { OrderReader } from './order-reader.ts'
import { Sequencer } from './sequencer.ts'
import type { Judge } from './shop/judge.ts'
import type { KeyLimits } from './shop/key-index.ts'
import { Ledger } from './shop/ledger.ts'
import { Upkeep, usualFormat } from './upkeep.ts'

export interface ReplicaOptions {
  readonly name: string
  readonly openLog: OpenLog
  readonly clock: Clock
  readonly keyLimits?: KeyLimits
  /** The clock for the orders' timestamps, in ms since 1970. */
  readonly wallClock: () => number
  /** Whether the log may switch to a newer format. False during a software upgrade that may still be rolled back. */
  readonly mayRaiseFormat: () => boolean
  /** The time zone to use until the shop's zone is recorded in the log. Defaults to the machine's zone. */
  readonly zone?: string
  readonly wantedZone?: string | undefined
  readonly seed: number
  readonly rssMiB: () => number
  /** Replaces `Judge`, which accepts or refuses commands. Simulations use this to plant bugs that they must then find. */
  readonly Judges?: typeof Judge | undefined
}

/** How long a status request waits for the database to confirm the leader. It is short, so that the caller does not time out. */
export const confirmationMaxMs = 80

export type Replica = Awaited<ReturnType<typeof buildReplica>>

/** Opens the replicated log and builds a replica on it. The replica joins the others only when `run` is called. */
export async function buildReplica(options: ReplicaOptions) {
  const { name, openLog, clock, keyLimits, wallClock, mayRaiseFormat, seed, rssMiB, Judges, wantedZone } = options
  const newLedger = (): Ledger => new Ledger(index => log.lines(index, index), seed, keyLimits)
  let ledger = newLedger()
  const log: ReplicatedLog = await openLog({
    get end() {
      return ledger.end
    },
    apply: line => ledger.apply(line),
    reset: () => {
      ledger = newLedger()
    },
  })

  const feed = new LogFeed(log, clock)
  const formats = {
    mayBegin: (version: number) => log.formatsRead >= version && mayRaiseFormat(),
    get zone() {
      return options.zone ?? ownZone()
    },
  }

  const onApplied = (): void => {
    feed.advance()
    if (!ledger.isFenced) upkeep.look()
  }

  const sequencer = new Sequencer({ log, ledger, onApplied, wallClock, formats, Judges })
  const upkeep = new Upkeep({ ledger, sequencer, clock, wallClock, formats, wantedZone })
  const watch = new ClockWatch(ledger, clock, wallClock)
  const clockWarning = (): string | undefined => watch.look(upkeep.zoneCommand === null ? wantedZone : undefined)

  const status = (): OrderStatus => {
    const { leader, term } = log.leadership
    const { appliedIndex, accepting } = log
    const { orders, units, format } = ledger
    const { zone } = ledger.times
    const { steps } = ledger.positions
    const shop = {
      orders,
      units: { ...units },
      format,
      ...(format < usualFormat && formats.mayBegin(usualFormat) && { isOpening: true as const }),
      ...(zone !== null && { zone: zoneName(zone) }),
      ...(zone !== null && typeof zone !== 'string' && { chosenZone: zone }),
      datedUntil: watch.datedUntil,
      clockWarning: clockWarning(),
      ...(steps.length > 0 && { steps }),
    }

    return { name, ...log.status, term, leader, appliedIndex, ...shop, diskFull: !accepting, rssMiB: rssMiB() }
  }

  const confirmedStatus = async (): Promise<OrderStatus> => {
    if (!log.isInDatabase) return status()
    const confirmed = log.status.role === 'leader' && (await isConfirmed(log, clock))
    return { ...status(), confirmed }
  }

  return {
    log,
    ledger,
    sequencer,
    upkeep,
    watch,
    clockWarning,
    reader: new OrderReader(log, ledger, formats),
    feed,
    status,
    confirmedStatus,
    /** Joins the other replicas: from then on this replica may lead and take orders. */
    run: () => log.start(),
    stop(): Promise<void> {
      upkeep.stop()
      return log.stop()
    },
  }
}

async function isConfirmed(log: ReplicatedLog, clock: Clock): Promise<boolean> {
  const over = new AbortController()
  const confirmed = log.barrier().then(
    () => true,
    () => false,
  )
  const first = await Promise.race([confirmed, sleep(clock, confirmationMaxMs, over.signal).then(() => false)])
  over.abort()

  return first
}
