import { assert, type Entry, type TermRun } from './types.ts'

/**
 * The log's metadata: the last index, and the index at which each term starts. The entries themselves are stored
 * outside this package. The first entry has index 1; index 0 means "before the log" and has term 0.
 */
export class Log {
  /** 0 when the log is empty. */
  lastIndex: number
  readonly #runs: TermRun[]

  /** `runs` lists the first index of each term. Throws if the terms do not increase, or do not fit `lastIndex`. */
  constructor(lastIndex: number, runs: readonly TermRun[]) {
    this.lastIndex = lastIndex
    this.#runs = runs.map(({ from, term }) => ({ from, term }))
    assert(runs.length > 0 ? runs[0]?.from === 1 : lastIndex === 0, 'the first run of terms starts at index 1', runs[0])

    for (const [position, run] of runs.entries()) {
      const previous = runs[position - 1]
      assert(run.from <= lastIndex, `a run of terms starts within the log of ${lastIndex}`, run)
      assert(run.term > (previous?.term ?? 0) && run.from > (previous?.from ?? 0), 'runs of terms rise', run)
    }
  }

  /** 0 when the log is empty. */
  get lastTerm(): number {
    return this.#runs.at(-1)?.term ?? 0
  }

  /** The term of the entry at `index`. Returns 0 for index 0, and null for any other index outside the log. */
  termAt(index: number): number | null {
    if (index < 0 || index > this.lastIndex) return null
    return this.#runs.findLast(({ from }) => from <= index)?.term ?? 0
  }

  /** Whether a log that ends with the given entry is at least as up-to-date as this one (Raft paper, 5.4.1). */
  isCandidateUpToDate(lastIndex: number, lastTerm: number): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex)
  }

  /** Finds the last entry whose term is at most `term` and whose index is at most `limit`. Returns its index, or 0. */
  findConflictByTerm(term: number, limit: number): number {
    const firstNewerRun = this.#runs.find(run => run.term > term)
    return Math.min(firstNewerRun === undefined ? this.lastIndex : firstNewerRun.from - 1, limit)
  }

  append(entry: Pick<Entry, 'index' | 'term'>): void {
    assert(entry.index === this.lastIndex + 1, 'an appended entry follows the last index', entry.index)
    const { lastTerm } = this
    assert(entry.term >= lastTerm, 'terms never fall along the log', entry.term)
    this.lastIndex = entry.index
    if (entry.term > lastTerm) this.#runs.push({ from: entry.index, term: entry.term })
  }

  truncate(from: number): void {
    assert(from >= 1 && from <= this.lastIndex, `a truncation starts within the log of ${this.lastIndex}`, from)
    this.lastIndex = from - 1
    while ((this.#runs.at(-1)?.from ?? 0) >= from) this.#runs.pop()
  }
}
