import { isDeepStrictEqual } from 'node:util'
import { BazaarError, type RecordWrite, rethrowUnexpected, sleep } from '@bazaar/contract'
import { ProcessInstance } from './process-instance.ts'
import type { Random } from './random.ts'
import type { World } from './world.ts'

/** Shorter than in the real client, so that many retries overlap with their first attempt. */
const requestTimeoutMs = 300

const retryPauseMs = 10
const maxThinkTimeMs = 150

/** Writes, deletes and reads one record. Nobody else changes that record, so the client knows every response (I8). */
export class RecordClient {
  readonly #world: World
  readonly #instance: ProcessInstance
  readonly #random: Random
  readonly #path: string
  /** The record as of the last acknowledged write, or null if it doesn't exist. */
  #expected: { version: number; text: string } | null = null
  #writeCount = 0
  #isStopped = false
  isFinished = false

  constructor(world: World, name: string, random: Random) {
    this.#world = world
    this.#instance = new ProcessInstance(name, world.scheduler)
    this.#random = random
    this.#path = `records/${name}`
  }

  async run(): Promise<void> {
    while (!this.#isStopped) {
      await this.#write()
      await sleep(this.#instance.clock, this.#random.between(0, maxThinkTimeMs))
      await this.#readDuringFaults()
    }

    this.isFinished = true
  }

  stop(): void {
    this.#isStopped = true
  }

  /** Checks that every replica serves the last acknowledged write. Call it once the replicas agree. */
  async verify(): Promise<void> {
    for (const replica of this.#world.replicas) {
      const found = await this.#read(replica)
      if (!isDeepStrictEqual(found, this.#expected)) this.#reportWrongRead(replica, found)
    }
  }

  async #write(): Promise<void> {
    this.#writeCount++
    const key = `${this.#path} ${this.#writeCount}`
    const action = this.#random.pickWeighted({ set: 6, delete: 2, conflict: 2 })
    const ifVersion = (this.#expected?.version ?? 0) + (action === 'conflict' ? 1 : 0)
    const body = action === 'delete' ? undefined : Buffer.from(key)

    const version = await this.#writeUntilDecided(key, { path: this.#path, body, ifVersion })
    if ((version === null) !== (action === 'conflict')) {
      this.#world.safetyMonitor.reportViolation(`I8: ${key} (${action}) was ${version ? 'accepted' : 'rejected'}`)
    }

    if (version !== null) this.#expected = action === 'delete' ? null : { version, text: key }
  }

  /** Returns the record's new version, or null if the write was rejected because the version didn't match. */
  async #writeUntilDecided(key: string, write: RecordWrite): Promise<number | null> {
    const { recordRpc, replicas } = this.#world

    for (;;) {
      const replica = this.#random.pick(replicas)
      try {
        return await recordRpc.call(this.#instance, replica, requestTimeoutMs, service => service.write(key, [write]))
      } catch (error) {
        rethrowUnexpected(error)
        const reason = error instanceof BazaarError ? error.reason : null
        if (reason === 'CHANGED') return null
        if (reason === 'INTERNAL') throw error
        await sleep(this.#instance.clock, retryPauseMs)
      }
    }
  }

  /** A replica may lag or fail, but it must not serve anything else as the acknowledged version or a newer one. */
  async #readDuringFaults(): Promise<void> {
    const replica = this.#random.pick(this.#world.replicas)
    const found = await this.#read(replica)
    if (!found || this.#expected === null || found.version < this.#expected.version) return

    if (!isDeepStrictEqual(found, this.#expected)) this.#reportWrongRead(replica, found)
  }

  /** Returns undefined if the request fails. */
  #read(replica: string) {
    return this.#world.recordRpc
      .call(this.#instance, replica, requestTimeoutMs, service => service.readBody(this.#path))
      .catch(error => void rethrowUnexpected(error))
  }

  #reportWrongRead(replica: string, found: unknown): void {
    const difference = `${JSON.stringify(found)}, not ${JSON.stringify(this.#expected)}`
    this.#world.safetyMonitor.reportViolation(`I8: ${replica} serves ${this.#path} as ${difference}`)
  }
}
