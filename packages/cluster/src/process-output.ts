import { closeSync, existsSync, fstatSync, openSync, renameSync, writeSync } from 'node:fs'

/** How many bytes a log file may have. Each process also keeps one older log file, so it needs up to twice as much. */
export const maxLogFileBytes = 4 * 1024 * 1024
const lastWordsLengthMax = 500

/** Matches the line with the error in the report that Node prints when a program crashes. */
const errorLine = /^(?:Uncaught )?\w*Error\b/

/** Matches lines of Node's crash report that do not help people: the stack, the error's members and Node's version. */
const endOfCrashReport = /^(?:Node\.js v\d|[{}\]]|at )/

/** The lowest level at which a log line reports a problem. In pino, the logger, 40 is a warning. */
const problemLevelMin = 40
const logLineStart = '{"level":'

/** How many characters of an unfinished log line are kept until the rest arrives. */
const lineLengthMax = 1 << 16

/** Writes the output of a process to a log file, which is rotated to `<path>.1`. While the disk is full, output is dropped. */
export class ProcessOutput {
  readonly path: string
  /** The last error in the output, or its last line if there is no error. At most `lastWordsLengthMax` characters. */
  lastError = ''
  #descriptor: number | null
  #bytes: number
  #unfinished = ''
  readonly #alsoTo: (chunk: Buffer) => void

  constructor(path: string, alsoTo: (chunk: Buffer) => void = () => {}) {
    this.path = path
    this.#alsoTo = alsoTo
    this.#descriptor = openSync(path, 'a', 0o600)
    this.#bytes = fstatSync(this.#descriptor).size
  }

  write(chunk: Buffer): void {
    this.#rememberWhy(chunk)
    this.#alsoTo(chunk)
    if (this.#descriptor === null) return

    try {
      if (this.#bytes > 0 && this.#bytes + chunk.length > maxLogFileBytes) this.#rotate(this.#descriptor)
      this.#bytes += writeSync(this.#descriptor, chunk)
    } catch {
      // If the disk is full, the process's output is dropped, so that the shop keeps running.
    }
  }

  close(): void {
    if (this.#descriptor !== null) closeSync(this.#descriptor)
    this.#descriptor = null
  }

  /** Call this before a restart: errors of the old process do not explain problems of the new one. */
  clearLastError(): void {
    this.lastError = ''
    this.#unfinished = ''
  }

  #rotate(full: number): void {
    // The file is missing if somebody has removed it, or if the disk was full at the last rotation.
    if (existsSync(this.path)) renameSync(this.path, `${this.path}.1`)
    this.#descriptor = openSync(this.path, 'a', 0o600)
    closeSync(full)
    this.#bytes = 0
  }

  #rememberWhy(chunk: Buffer): void {
    const lines = (this.#unfinished + chunk).split('\n')
    const last = lines.at(-1) as string
    this.#unfinished = last.startsWith(logLineStart) && last.length < lineLengthMax ? last : ''
    if (this.#unfinished !== '') lines.pop()
    const said = lines.map(line => errorIn(line.trim())).filter(line => line !== '' && !endOfCrashReport.test(line))
    const why = said.findLast(line => errorLine.test(line)) ?? said.at(-1)
    if (why !== undefined) this.lastError = why.slice(0, lastWordsLengthMax)
  }
}

/** The error that a JSON log line reports; empty if it reports none. A line that is not JSON is returned unchanged. */
function errorIn(line: string): string {
  if (!line.startsWith(logLineStart)) return line
  try {
    const { level, msg, err } = JSON.parse(line)
    if (level < problemLevelMin) return ''
    return err === undefined ? (String(msg).split('\n', 1)[0] as string) : `${err.type}: ${err.message}`
  } catch {
    return ''
  }
}
