import { isInterrupted, supportsProgressBar } from './signals.ts'

export interface ProgressBar {
  /** Begins a part of the work with `total` steps, or with an unknown number of steps (null). */
  startStage(label: string, total: number | null): void
  /** Shows a bar that fills up over `seconds`. */
  startTimedStage(label: string, seconds: number): void
  increment(count?: number): void
  clear(): void
}

const barWidth = 28
const redrawMs = 100
const clock = (): number => performance.now()

export const progress = createProgressBar(process.stderr)

export function createProgressBar(
  stream: NodeJS.WriteStream,
  terminal: string | undefined = process.env.TERM,
): ProgressBar {
  if (!supportsProgressBar(stream, terminal))
    return { startStage() {}, startTimedStage() {}, increment() {}, clear() {} }
  return createTerminalProgressBar(stream.write.bind(stream), () => stream.columns)
}

/** A bar that is drawn again and again on the same line of a terminal. `columns` is the width of the terminal. */
export function createTerminalProgressBar(
  write: (text: string) => void,
  columns: () => number,
  now = clock,
): ProgressBar {
  /** The current stage of the work. `startedAt` is set only if progress is measured in seconds rather than steps. */
  let part = { label: '', total: null as number | null, steps: 0, startedAt: null as number | null }
  let drawnAt = Number.NEGATIVE_INFINITY

  const draw = (next: typeof part): void => {
    part = next
    drawnAt = now()
    const done = part.startedAt === null ? part.steps : (drawnAt - part.startedAt) / 1000

    // Draws nothing after Ctrl-C, because the bar would stay on screen.
    // Cuts the bar to the terminal's width, because a bar that wraps cannot be erased.
    if (!isInterrupted()) write(`\r\x1b[2K${formatProgressLine(part.label, done, part.total).slice(0, columns() - 1)}`)
  }

  return {
    startStage: (label, total) => draw({ label, total, steps: 0, startedAt: null }),
    startTimedStage: (label, total) => draw({ label, total, steps: 0, startedAt: now() }),
    increment(count = 1) {
      part.steps += count
      if (part.steps === part.total || now() - drawnAt >= redrawMs) draw(part)
    },
    clear: () => write('\r\x1b[2K'),
  }
}

/** The text of the bar, such as `copying   50 % ━━━───`. If the total is unknown, it shows only the number of steps. */
export function formatProgressLine(label: string, done: number, total: number | null): string {
  if (total === null) return `${label}  ${done > 0 ? done.toLocaleString('en-US') : ''}`.trimEnd()
  const share = total === 0 ? 1 : Math.min(1, done / total)
  const filled = Math.round(share * barWidth)
  const bar = '━'.repeat(filled) + '─'.repeat(barWidth - filled)

  return `${label}  ${String(Math.floor(share * 100)).padStart(3)} % ${bar}`
}
