import { closeSync, existsSync, fstatSync, openSync, renameSync, writeSync } from 'node:fs'

/** The size at which a log file is rotated. One older file is kept, so a process needs up to twice this much. */
export const maxLogFileBytes = 4 * 1024 * 1024
const maxErrorLength = 500

/** Matches the line with the error in the report that Node prints when a program crashes. */
const errorLinePattern = /^(?:Uncaught )?\w*Error\b/

/** Matches the uninformative lines of Node's crash report: the stack, the error's properties, and Node's version. */
const crashNoisePattern = /^(?:Node\.js v\d|[{}\]]|at )/

/** Matches the line that Node prints before it aborts because the heap is full. */
const fullHeapPattern = /^FATAL ERROR: .*heap out of memory/m

/** The lowest log level that reports a problem. In pino, 40 is a warning. */
const warnLevel = 40
const errorLevel = 50
const jsonLinePrefix = '{"level":'

/** How many characters of an unfinished log line are kept until the rest arrives. */
const maxPartialLineLength = 1 << 16

/** Writes a process's output to a log file, which is rotated to `<path>.1`. Drops output while the disk is full. */
export class ProcessOutput {
  readonly path: string
  /** The last error in the output, or its last line if there is no error. At most `maxErrorLength` characters. */
  lastError = ''
  /** Whether Node has reported that the heap is full. */
  isHeapFull = false
  #descriptor: number | null
  #fileSize: number
  #partialLine = ''
  readonly #onOutput: (chunk: Buffer) => void

  constructor(path: string, onOutput: (chunk: Buffer) => void = () => {}) {
    this.path = path
    this.#onOutput = onOutput
    this.#descriptor = openSync(path, 'a', 0o600)
    this.#fileSize = fstatSync(this.#descriptor).size
  }

  write(chunk: Buffer): void {
    this.#updateLastError(chunk)
    this.isHeapFull ||= fullHeapPattern.test(String(chunk))
    this.#append(chunk)
  }

  /** Logs how the process died, which it can't do itself. The line has the same format as the process's own. */
  writeExit(name: string, exitReason: string): void {
    const line = JSON.stringify({ level: errorLevel, time: new Date().toISOString(), name, msg: exitReason })
    this.#append(Buffer.from(`${line}\n`))
  }

  #append(chunk: Buffer): void {
    this.#onOutput(chunk)
    if (this.#descriptor === null) return

    try {
      if (this.#fileSize > 0 && this.#fileSize + chunk.length > maxLogFileBytes) this.#rotate(this.#descriptor)
      this.#fileSize += writeSync(this.#descriptor, chunk)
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
    this.isHeapFull = false
    this.#partialLine = ''
  }

  #rotate(oldDescriptor: number): void {
    // The file is missing if someone removed it, or if the disk was full during the last rotation.
    if (existsSync(this.path)) renameSync(this.path, `${this.path}.1`)
    this.#descriptor = openSync(this.path, 'a', 0o600)
    closeSync(oldDescriptor)
    this.#fileSize = 0
  }

  #updateLastError(chunk: Buffer): void {
    const lines = (this.#partialLine + chunk).split('\n')
    const lastLine = lines.at(-1) as string
    this.#partialLine = lastLine.startsWith(jsonLinePrefix) && lastLine.length < maxPartialLineLength ? lastLine : ''
    if (this.#partialLine !== '') lines.pop()

    const messages = lines
      .map(line => extractError(line.trim()))
      .filter(line => line !== '' && !crashNoisePattern.test(line))
    const error = messages.findLast(line => errorLinePattern.test(line)) ?? messages.at(-1)
    if (error !== undefined) this.lastError = error.slice(0, maxErrorLength)
  }
}

/** The error that a JSON log line reports; empty if there is none. Returns other lines unchanged. */
function extractError(line: string): string {
  if (!line.startsWith(jsonLinePrefix)) return line
  try {
    const { level, msg, err, requestId } = JSON.parse(line)
    const isRejectedRequest = requestId !== undefined && err === undefined
    if (level < warnLevel || isRejectedRequest) return ''
    return err === undefined ? (String(msg).split('\n', 1)[0] as string) : `${err.type}: ${err.message}`
  } catch {
    return ''
  }
}
