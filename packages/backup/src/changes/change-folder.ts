import { type BackupDestination, DestinationError } from '../destinations/destination.ts'
import { maxBackupLineBytes } from '../format/backup-file.ts'
import { type ChangeContent, decodeChangeFile, maxChangeFileBytes } from './change-file.ts'
import { getChangeFolderName, listChangeFiles, type StoredChangeFile } from './change-names.ts'

/** How many files are downloaded at once, unless they're too large to be in memory together. */
const maxFilesPerBatch = 16

/** A restore checks a run before it uses it. Files that fit into this much memory aren't downloaded twice. */
const maxCachedBytes = 32 * 1024 * 1024

/** The change files of one backup, as they were when the folder was listed. */
export class ChangeFolder {
  readonly backupName: string
  /** The file that reaches furthest comes first. */
  readonly files: readonly StoredChangeFile[]
  readonly #folder: BackupDestination
  readonly #cache = new Map<string, ChangeContent>()
  #cachedBytes = 0

  private constructor(folder: BackupDestination, backupName: string, files: StoredChangeFile[]) {
    this.#folder = folder
    this.backupName = backupName
    this.files = files
  }

  static async list(destination: BackupDestination, backupName: string): Promise<ChangeFolder> {
    const folder = destination.openFolder(getChangeFolderName(backupName))
    return new ChangeFolder(folder, backupName, await listChangeFiles(folder))
  }

  /** Returns each run's files in order. The run that reaches furthest comes first. */
  listRuns(): StoredChangeFile[][] {
    const runs = [...Map.groupBy(this.files, ({ run }) => run).values()]
    return runs.map(files => files.sort((a, b) => a.number - b.number))
  }

  /** Yields each file with its content, or with null if it is damaged or gone. */
  async *read(files: readonly StoredChangeFile[]): AsyncIterable<[StoredChangeFile, ChangeContent | null]> {
    for (const batch of splitIntoBatches(files)) {
      const contents = await Promise.all(batch.map(file => this.#cache.get(file.name) ?? this.#download(file)))
      for (const [offset, file] of batch.entries()) yield [file, contents[offset] ?? null]
    }
  }

  /** Frees the memory of the files that have been read. */
  clearCache(): void {
    this.#cache.clear()
    this.#cachedBytes = 0
  }

  /** A network error is thrown, because it must fail a restore rather than shorten it. */
  async #download({ name, bytes }: StoredChangeFile): Promise<ChangeContent | null> {
    // The limit on a file's lines leaves out its trailer.
    if (bytes > maxChangeFileBytes + maxBackupLineBytes) return null

    // `buffer` from `node:stream/consumers` would make a second copy of a file that may be 32 MiB.
    const chunks = await Array.fromAsync(this.#folder.get(name)).catch(error => {
      if (error instanceof DestinationError && error.problem === 'missing-file') return null
      throw error
    })

    const content = chunks && decodeChangeFile(Buffer.concat(chunks))
    if (content?.trailer.name !== name || content.trailer.backup !== this.backupName) return null

    if (this.#cachedBytes + bytes <= maxCachedBytes) {
      this.#cache.set(name, content)
      this.#cachedBytes += bytes
    }
    return content
  }
}

/** Returns the files of a run, from its first one to the last before a missing number. */
export function selectUntilGap(run: readonly StoredChangeFile[]): readonly StoredChangeFile[] {
  const gap = run.findIndex(({ number }, offset) => number !== offset + 1)
  return gap === -1 ? run : run.slice(0, gap)
}

function* splitIntoBatches(files: readonly StoredChangeFile[]): Iterable<StoredChangeFile[]> {
  let batch: StoredChangeFile[] = []

  for (const file of files) {
    const totalBytes = batch.reduce((total, { bytes }) => total + bytes, file.bytes)
    if (batch.length === maxFilesPerBatch || totalBytes > maxChangeFileBytes) {
      yield batch
      batch = []
    }
    batch.push(file)
  }

  yield batch
}
