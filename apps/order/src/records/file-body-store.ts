import { BazaarError, type BodyRef, type Clock, Notifier, rethrowUnexpected, sleep } from '@bazaar/contract'
import { hashBody } from '@bazaar/data-directory'
import type { RecordTable } from '../domain/state/record-table.ts'
import type { BodyDirectory } from './body-directory.ts'
import type { BodyPacer } from './body-pacer.ts'
import { type BodyPeer, BodyPeers } from './body-peers.ts'
import { BodySpace } from './body-space.ts'
import type { BodyStore } from './body-store.ts'

/** The pause before a round of erasing or of repairing. It also gives a body time to arrive from the leader. */
const maintenanceIntervalMs = 250

/** The pause after a repair round that found no body, as when the only copies are on replicas that are down. */
const failedRepairPauseMs = 2000

/** One body is checked against its hash this often, so a shop with 3,000 images is checked in under two hours. */
const verifyIntervalMs = 2000

/** With few bodies, the checks are spread over this time, instead of reading the same files again and again. */
const minVerifyRoundMs = 5 * 60_000

export interface FileBodyStoreDeps {
  readonly directory: BodyDirectory
  readonly peers: readonly BodyPeer[]
  readonly createPacer: () => BodyPacer
  readonly records: RecordTable
  readonly clock: Clock
  readonly location: string
  readonly warn: (message: string) => void
}

/** Keeps a copy of every live body on each replica's disk, and erases the dead ones. */
export class FileBodyStore implements BodyStore {
  readonly #deps: FileBodyStoreDeps
  readonly #peers: BodyPeers
  readonly #paceRepair: BodyPacer
  readonly #changes: Notifier
  readonly #stopping = new AbortController()
  /** Bodies on this disk that no record refers to. They are dead, or their log entry hasn't been applied yet. */
  readonly #unreferencedIds: Set<string>
  /** Live bodies that this disk has no intact copy of. */
  readonly #missingIds: Set<string>
  /** For each missing body whose last read failed: the error's message. */
  readonly #readErrors = new Map<string, string>()
  readonly lostIds = new Set<string>()
  readonly space: BodySpace

  private constructor(deps: FileBodyStoreDeps, storedIds: ReadonlySet<string>) {
    const { liveBodies } = deps.records
    this.#deps = deps
    this.space = new BodySpace(deps.directory, deps.clock)
    this.#peers = new BodyPeers(deps.peers, deps.createPacer)
    this.#paceRepair = deps.createPacer()
    this.#changes = new Notifier(deps.clock)
    this.#unreferencedIds = new Set([...storedIds].filter(id => !liveBodies.has(id)))
    this.#missingIds = new Set([...liveBodies.keys()].filter(id => !storedIds.has(id)))

    deps.records.onBodyChange = (id, isLive) => {
      if (isLive) {
        const isOnDisk = this.#unreferencedIds.delete(id)
        if (!isOnDisk) this.#missingIds.add(id)
      } else {
        // Even a missing body may have a damaged file, which must be erased too.
        this.#forgetProblems(id)
        this.#unreferencedIds.add(id)
      }

      this.#changes.notify()
    }
  }

  static async open(deps: FileBodyStoreDeps): Promise<FileBodyStore> {
    return new FileBodyStore(deps, new Set(await deps.directory.listIds()))
  }

  get location(): string {
    return this.#deps.location
  }

  get missingCount(): number {
    return this.#missingIds.size
  }

  get readError(): string | undefined {
    return this.#readErrors.values().next().value
  }

  async store(id: string, bytes: Buffer): Promise<void> {
    await Promise.all([this.storeLocalCopy(id, bytes), this.#peers.replicate(id, bytes)])
  }

  /** @throws BazaarError `OVERLOADED` if the disk is too full or fails */
  async storeLocalCopy(id: string, bytes: Buffer): Promise<void> {
    const { records, directory } = this.#deps
    if (records.isDeadBody(id)) return

    if (!(await this.space.hasRoomFor(bytes.length))) {
      throw new BazaarError(
        'OVERLOADED',
        "the shop's disk is almost full, and the rest is reserved for orders; delete some images or enlarge the disk",
      )
    }

    try {
      await directory.write(id, bytes)
      this.space.noteWrite(true)
    } catch (error) {
      this.space.noteWrite(false)

      // If only the final sync has failed, the file exists, and nothing else would erase it.
      if (!records.liveBodies.has(id)) await directory.remove(id).catch(() => {})
      throw new BazaarError('OVERLOADED', `couldn't write to the shop's disk: ${(error as Error).message}`)
    }

    this.#forgetProblems(id)
    if (!records.liveBodies.has(id)) this.#unreferencedIds.add(id)
    this.#changes.notify()
  }

  readLocalCopy(id: string): Promise<Buffer | null> {
    return this.#deps.directory.read(id)
  }

  /** If this replica's copy is missing or damaged, gets the body from another replica and repairs the copy. */
  async read(body: BodyRef): Promise<Buffer | null> {
    const { id, hash } = body
    const localCopy = await this.readLocalCopy(id).catch(error => {
      rethrowUnexpected(error)
      if (this.#deps.records.liveBodies.has(id)) this.#readErrors.set(id, error.message)
    })
    if (localCopy !== undefined) this.#readErrors.delete(id)

    if (localCopy && hashBody(localCopy) === hash) {
      this.#forgetProblems(id)
      return localCopy
    }

    if (this.#deps.records.liveBodies.has(id)) this.#missingIds.add(id)
    this.#changes.notify()
    const fetched = await this.#peers.fetch(body)

    const isLost = localCopy !== undefined && fetched === null && this.#deps.records.liveBodies.has(id)
    if (isLost) this.lostIds.add(id)
    else this.lostIds.delete(id)

    // If the disk is full, the body stays missing, and a later repair tries again.
    if (fetched) await this.storeLocalCopy(id, fetched).catch(() => {})
    return fetched ?? null
  }

  start(): void {
    void this.#repeat(this.#unreferencedIds, maintenanceIntervalMs, () => this.#eraseDeadBodies())
    void this.#repeat(this.#missingIds, maintenanceIntervalMs, () => this.#repairMissingBodies())
    void this.#repeat(this.#deps.records.liveBodies, verifyIntervalMs, () => this.#verifyAllBodies())
  }

  stop(): void {
    this.#stopping.abort()
  }

  #forgetProblems(id: string): void {
    this.#missingIds.delete(id)
    this.#readErrors.delete(id)
    this.lostIds.delete(id)
  }

  /** Repeats `job` while there are `bodies` for it, and waits without a timer while there are none. */
  async #repeat(bodies: { readonly size: number }, pauseMs: number, job: () => Promise<void>): Promise<void> {
    while (true) {
      await this.#changes.waitUntil(() => bodies.size > 0, this.#stopping.signal)
      if (!(await this.#pause(pauseMs))) return

      await job().catch(error => this.#deps.warn(`couldn't maintain the stored images and settings: ${error.message}`))
    }
  }

  /** Returns false if the store has been stopped. */
  async #pause(pauseMs: number): Promise<boolean> {
    const { signal } = this.#stopping
    await sleep(this.#deps.clock, pauseMs, signal)
    return !signal.aborted
  }

  async #eraseDeadBodies(): Promise<void> {
    const { records, directory } = this.#deps

    for (const id of [...this.#unreferencedIds]) {
      if (!records.isDeadBody(id)) continue

      // The id is forgotten first: if a late copy arrives during the removal, it adds the id again.
      this.#unreferencedIds.delete(id)
      await directory.remove(id).catch(error => {
        this.#unreferencedIds.add(id)
        throw error
      })
    }
  }

  async #repairMissingBodies(): Promise<void> {
    const ids = [...this.#missingIds]
    for (const id of ids) {
      const body = this.#deps.records.liveBodies.get(id)
      if (body === undefined || !this.#missingIds.has(id) || this.#stopping.signal.aborted) continue

      // Without this check, a replica with a full disk would download the same bodies again and again.
      if (await this.space.hasRoomFor(body.size)) await this.#paceRepair(body.size, () => this.read(body))
    }

    const hasRepairedNothing = ids.length > 0 && ids.every(id => this.#missingIds.has(id))
    if (hasRepairedNothing) await this.#pause(failedRepairPauseMs)
  }

  /** Finds damage while other replicas still have intact copies. */
  async #verifyAllBodies(): Promise<void> {
    const { liveBodies } = this.#deps.records

    for (const body of liveBodies.values()) {
      const pauseMs = Math.max(verifyIntervalMs, Math.ceil(minVerifyRoundMs / liveBodies.size))
      await this.read(body)
      if (!(await this.#pause(pauseMs))) return
    }
  }
}
