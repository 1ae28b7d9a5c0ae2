import { hash, randomUUID } from 'node:crypto'
import { createReadStream, existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { replaceFile } from '@bazaar/contract'
import { adminTokenOf, listFile, logFileOf, machineFile, replicaFolders } from './data-folder.ts'
import { type Machines, refuseMachines } from './machines.ts'
import type { ClusterSettings } from './topology.ts'

/** How many bytes at the end of a log identify it. Its lines have random keys and the times of orders. */
const logEndBytes = 4096

/** What two machines tell each other before they work together. */
export interface Greeting {
  machine: string
  /** A random text that is new at each start of `bazaar up`. */
  run: string
  /** The settings that must be the same on all machines, by the names that people know. */
  options: Record<string, string>
  tokenDigest: string
  /** Identifies the log with which the shop came to these machines; `new` if it began here. Null while a machine has no log. */
  origin: string | null
}

/** The content of `machine.json`. `place` says which machine the folder belongs to, such as `machine 2 of 3`. */
type MachineNote = { place: string; origin: string | null }

const noteIn = (data: string): MachineNote | null =>
  existsSync(machineFile(data)) ? JSON.parse(readFileSync(machineFile(data), 'utf8')) : null

const placeOf = ({ own, others }: Machines): string => `machine ${own.number} of ${others.length + 1}`

/** Throws `WRONG_MACHINES` if the folder belongs to another machine, whose old replicas could undo orders, or has a store. */
export function checkFolder(data: string, machines: Machines | null): void {
  const place = noteIn(data)?.place
  if (place !== undefined && (machines === null || place !== placeOf(machines))) {
    const advice = `only if the shop has never opened on these machines, delete ${machineFile(data)}`
    refuseMachines(`${data} belongs to ${place} in --machines: start it as that machine, or take an empty folder; ${advice}`)
  }
  const store = join(data, 'store/settings.json')
  if (machines !== null && existsSync(store) && JSON.parse(readFileSync(store, 'utf8')).marks?.length > 0)
    refuseMachines(`${data} has a store, which cannot run with --machines; to outlive its machine, it needs --database`)
}

/** Compares this machine with the others. Machines that differ must not work together, because they would be two shops. */
export class Agreement {
  readonly #data: string
  readonly #machines: Machines
  readonly #settings: ClusterSettings
  readonly #run = randomUUID()
  /** For each machine, the run that was last found to agree. */
  readonly #agreed = new Map<string, string>()
  #origin: string | null = null

  constructor(data: string, machines: Machines, settings: ClusterSettings) {
    this.#data = data
    this.#machines = machines
    this.#settings = settings
  }

  /** Notes in the data folder which machine it belongs to, and which shop's orders it has brought along. */
  async claimFolder(): Promise<void> {
    const note = noteIn(this.#data)
    if (note === null) await this.#note(await logEndIn(this.#data))
    else this.#origin = note.origin
  }

  async greeting(): Promise<Greeting> {
    const { machines, currency, orders, timeZone, restock, stock, adminToken } = this.#settings
    const products = existsSync(listFile(this.#data)) ? 'of the owner' : ''
    const given = { machines, currency, orders, 'time-zone': timeZone, restock, stock, products }
    return {
      machine: this.#machines.own.name,
      run: this.#run,
      options: Object.fromEntries(Object.entries(given).map(([name, value]) => [name, String(value ?? '')])),
      tokenDigest: hash('sha256', adminToken || (await adminTokenOf(this.#data))),
      origin: this.#origin ?? (logsIn(this.#data).length > 0 ? 'new' : null),
    }
  }

  /** How the other machine differs from this one, as the rest of a sentence about it; null if they agree. */
  async differenceTo(other: Greeting): Promise<string | null> {
    // Machines that have agreed stay together until one restarts. Otherwise a renewed token could close the shop weeks later.
    if (this.#agreed.get(other.machine) === other.run) return null
    const own = await this.greeting()
    if (other.origin !== null && own.origin !== null && other.origin !== own.origin)
      return 'has the orders of another shop in its data folder'
    const differences = Object.entries(own.options).flatMap(([name, here]) => {
      // A machine with an older release does not know the newest settings.
      const there = other.options[name] ?? here
      return there === here ? [] : `has --${name} ${there || '(none)'}, but this machine has ${here || '(none)'}`
    })
    if (other.tokenDigest !== own.tokenDigest)
      differences.push('has another owner’s token (ADMIN_TOKEN, or the file admin-token)')
    if (differences.length > 0) return differences.join('; it ')
    if (own.origin === null && other.origin !== null) await this.#note(other.origin)
    this.#agreed.set(other.machine, other.run)
    return null
  }

  async #note(origin: string | null): Promise<void> {
    this.#origin = origin
    await replaceFile(machineFile(this.#data), JSON.stringify({ place: placeOf(this.#machines), origin } satisfies MachineNote))
  }
}

/** The paths of the logs in a data folder that are not empty. */
function logsIn(data: string): string[] {
  const paths = replicaFolders(data).map(name => logFileOf(data, name))
  return paths.filter(path => existsSync(path) && statSync(path).size > 0)
}

/** A digest that all copies of a stopped shop's folder have in common; null if the folder has no log. */
async function logEndIn(data: string): Promise<string | null> {
  const [path] = logsIn(data)
  if (path === undefined) return null
  return hash('sha256', await buffer(createReadStream(path, { start: Math.max(0, statSync(path).size - logEndBytes) })))
}
