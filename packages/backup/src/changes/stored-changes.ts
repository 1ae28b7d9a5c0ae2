/** Joins a backup and its change files into one ordinary backup, so that the rest of a restore needn't know of them. */
import { createHash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { LineCursor, LineSplitter } from '@bazaar/contract'
import { type BackupDestination, DestinationError } from '../destinations/destination.ts'
import {
  type BackupTrailer,
  formatTrailer,
  isLogLine,
  maxBackupLineBytes,
  parseTrailer,
} from '../format/backup-file.ts'
import { BackupLog, type LogMark } from '../format/backup-log.ts'
import { UnusableBackupError } from '../format/errors.ts'
import { type ChangeContent, decodeChangeFile, maxChangeFileBytes } from './change-file.ts'
import { getChangeFolderName, listChangeFiles, type StoredChangeFile } from './change-names.ts'

/** How many files are downloaded at once, unless they're too large to be in memory together. */
const maxFilesPerBatch = 16

/** The change files of one backup, up to a time. */
export class StoredChanges {
  readonly backupName: string
  /** The file that reaches furthest comes first. */
  readonly files: readonly StoredChangeFile[]
  /** After `appendTo`: the files that it has used. */
  readonly used: StoredChangeFile[] = []
  /** After `appendTo`: the files that it stopped at, because they're damaged or continue another log. */
  readonly unusable: StoredChangeFile[] = []
  /** After `appendTo`: the files whose last entry differs from the restored one. Another copy of the shop wrote them. */
  readonly diverging: StoredChangeFile[] = []
  readonly #folder: BackupDestination
  readonly #until: number

  private constructor(folder: BackupDestination, backupName: string, files: StoredChangeFile[], until: number) {
    this.#folder = folder
    this.#until = until
    this.backupName = backupName
    this.files = files.filter(({ madeAt }) => madeAt <= until)
  }

  /** @param until in Unix milliseconds, and may be infinite */
  static async list(destination: BackupDestination, backupName: string, until: number): Promise<StoredChanges> {
    const folder = destination.openFolder(getChangeFolderName(backupName))
    return new StoredChanges(folder, backupName, await listChangeFiles(folder), until)
  }

  /** Call this only once. It passes a damaged backup on as it is, so that its reader says what is wrong. */
  async *appendTo(backup: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    const hash = createHash('sha256')
    const splitter = new LineSplitter(maxBackupLineBytes)
    let lastLine: Buffer = Buffer.alloc(0)
    let end: LogMark = { index: 0, checksum: 0 }

    for await (const chunk of backup) {
      const completed = splitter.pushBytes(chunk)
      if (completed.length === 0) continue

      // The last line so far is held back, because it may be the trailer.
      const start = completed.lastIndexOf('\n', -2) + 1
      const lines = Buffer.concat([lastLine, completed.subarray(0, start)])
      lastLine = completed.subarray(start)
      end = findLastEntry(lines) ?? end
      hash.update(lines)
      yield lines
    }

    let trailer = parseTrailer(lastLine.toString('latin1'))
    if (trailer?.sha256 !== hash.copy().digest('hex')) return yield lastLine
    if ((trailer.madeAt ?? 0) > this.#until) {
      throw new UnusableBackupError(`${this.backupName} was finished after that time; nothing was restored`)
    }

    const filesByEndIndex = Map.groupBy(this.files, file => file.end.index)
    for await (const [file, content] of this.#readFurthestRun(end)) {
      const changedPaths = this.#checkEntries(content, filesByEndIndex)
      trailer = updateTrailer(trailer, file, content, changedPaths)
      hash.update(content.lines)
      yield content.lines
    }

    yield Buffer.from(formatTrailer({ ...trailer, sha256: hash.digest('hex') }))
  }

  /** Notes the files that disagree with these entries. Returns the paths of the records that the entries change. */
  #checkEntries({ lines, trailer }: ChangeContent, filesByEndIndex: Map<number, StoredChangeFile[]>): Set<string> {
    const changedPaths = new Set<string>()
    const log = new BackupLog()
    log.lastIndex = trailer.after.index
    log.onEntry = entry => {
      if (entry.type === 'records') for (const { path } of entry.changes) changedPaths.add(path)
      for (const file of filesByEndIndex.get(entry.index) ?? []) {
        if (file.end.checksum !== log.end.checksum) this.diverging.push(file)
      }
    }

    // The bodies come first.
    const line = new LineCursor(lines)
    while (line.next()) if (isLogLine(line.text)) break
    log.consume(lines.subarray(line.start))
    return changedPaths
  }

  /** Never mixes runs, because two copies of a shop may have written them. */
  async *#readFurthestRun(backupEnd: LogMark): AsyncIterable<[StoredChangeFile, ChangeContent]> {
    const runs = [...Map.groupBy(this.files, ({ run }) => run).values()]
      .map(selectUntilGap)
      .sort((a, b) => (b.at(-1)?.end.index ?? 0) - (a.at(-1)?.end.index ?? 0))

    for (const run of runs) {
      yield* this.#readRun(run, backupEnd)
      if (this.used.length > 0) return
    }
  }

  async *#readRun(run: StoredChangeFile[], backupEnd: LogMark): AsyncIterable<[StoredChangeFile, ChangeContent]> {
    for (const batch of splitIntoBatches(run)) {
      const contents = await Promise.all(batch.map(file => this.#read(file)))

      for (const [offset, file] of batch.entries()) {
        const content = contents[offset]
        const { index, checksum } = this.used.at(-1)?.end ?? backupEnd
        if (content?.trailer.after.index !== index || content.trailer.after.checksum !== checksum) {
          this.unusable.push(file)
          return
        }

        this.used.push(file)
        yield [file, content]
      }
    }
  }

  /** Returns null if the file is damaged or gone. A network error must fail the restore rather than shorten it. */
  async #read({ name, bytes }: StoredChangeFile): Promise<ChangeContent | null> {
    // The limit on a file's lines leaves out its trailer.
    if (bytes > maxChangeFileBytes + maxBackupLineBytes) return null

    const file = await buffer(this.#folder.get(name)).catch(error => {
      if (error instanceof DestinationError && error.problem === 'missing-file') return null
      throw error
    })

    const content = file && decodeChangeFile(file)
    return content?.trailer.name === name && content.trailer.backup === this.backupName ? content : null
  }
}

function findLastEntry(lines: Buffer): LogMark | null {
  const line = new LineCursor(lines)
  let start: number | null = null
  while (line.next()) if (isLogLine(line.text)) start = line.start
  if (start === null) return null

  const last = new LineCursor(lines.subarray(start))
  return last.next() && last.verify() ? { index: last.index, checksum: last.crc } : null
}

/** Returns a run's files in order, from its first one to the last before a missing number. */
function selectUntilGap(files: readonly StoredChangeFile[]): StoredChangeFile[] {
  const sorted = files.toSorted((a, b) => a.number - b.number)
  const gap = sorted.findIndex(({ number }, offset) => number !== offset + 1)
  return gap === -1 ? sorted : sorted.slice(0, gap)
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

function updateTrailer(
  trailer: BackupTrailer,
  { end, madeAt }: StoredChangeFile,
  { trailer: { after, access, secrets } }: ChangeContent,
  changedPaths: ReadonlySet<string>,
): BackupTrailer {
  // The records have the current tokens. Those in the backup's trailer would bring back removed ones.
  const settings = trailer.access && { ...trailer.access, tokens: undefined }

  return {
    ...trailer,
    entries: trailer.entries + end.index - after.index,
    madeAt,
    access: settings && access ? { ...settings, isOpen: undefined, ...access } : settings,
    secrets,
    lostImages: trailer.lostImages?.filter(path => !changedPaths.has(path)),
  }
}
