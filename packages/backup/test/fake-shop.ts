import { DirectoryDestination } from '../src/destinations/directory-destination.ts'

/** A leader that has committed these log lines, and has no records. */
export function createReplica(lines: readonly Buffer[]) {
  const name = 'order-1'
  const getIndexes = () => ({ commitIndex: lines.length, lastIndex: lines.length })

  return {
    status: async () => ({ name, role: 'leader', leader: name, term: 1, hasQuorum: true, ...getIndexes() }),
    async *log(afterIndex: number) {
      yield Buffer.concat(lines.slice(afterIndex))
    },
    records: { getUpdates: async () => ({ index: lines.length, isSnapshot: true, records: [], deletedPaths: [] }) },
  }
}

/** Keeps its files in a directory. It's no `DirectoryDestination`, so the shop treats it as a bucket. */
export class DirectoryBucket {
  readonly #directory: DirectoryDestination

  constructor(path: string) {
    this.#directory = new DirectoryDestination(path)
    for (const name of ['describe', 'put', 'get', 'delete', 'discardIncomplete', 'listFolders', 'deleteFolder']) {
      this[name] = this.#directory[name].bind(this.#directory)
    }
  }

  list() {
    return this.#directory.list()
  }

  openFolder(name: string) {
    return new DirectoryBucket(this.#directory.openFolder(name).describe())
  }
}
