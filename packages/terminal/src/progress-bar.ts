import { eraseLineSequence, isInterrupted, supportsProgressBar } from './signals.ts'

export interface ProgressBar {
  /** Starts a stage with `total` steps. Pass null if the number of steps is unknown. */
  startStage(label: string, total: number | null): void
  /** Shows a bar that fills up over `seconds`. */
  startTimedStage(label: string, seconds: number): void
  increment(count?: number): void
  clear(): void
}

interface Stage {
  label: string
  total: number | null
  steps: number
  /** Set only if progress is measured in seconds rather than steps. */
  startedAt: number | null
}

const barWidth = 28
const redrawIntervalMs = 100
const monotonicNow = (): number => performance.now()

export const progress = createProgressBar(process.stderr)

export function createProgressBar(
  stream: NodeJS.WriteStream,
  terminal: string | undefined = process.env.TERM,
): ProgressBar {
  if (!supportsProgressBar(stream, terminal)) {
    return { startStage() {}, startTimedStage() {}, increment() {}, clear() {} }
  }

  return createTerminalProgressBar(stream.write.bind(stream), () => stream.columns)
}

/** Creates a bar that redraws itself on a single terminal line. */
export function createTerminalProgressBar(
  write: (text: string) => void,
  getTerminalWidth: () => number,
  now = monotonicNow,
): ProgressBar {
  let stage: Stage = { label: '', total: null, steps: 0, startedAt: null }
  let lastDrawnAt = Number.NEGATIVE_INFINITY

  const draw = (): void => {
    // After Ctrl-C, nothing would erase the bar.
    if (isInterrupted()) return

    lastDrawnAt = now()
    const completed = stage.startedAt === null ? stage.steps : (lastDrawnAt - stage.startedAt) / 1000

    // Truncate the line, because a bar that wraps can't be erased.
    const line = formatProgressLine(stage.label, completed, stage.total).slice(0, getTerminalWidth() - 1)
    write(eraseLineSequence + line)
  }

  return {
    startStage(label, total) {
      stage = { label, total, steps: 0, startedAt: null }
      draw()
    },
    startTimedStage(label, seconds) {
      stage = { label, total: seconds, steps: 0, startedAt: now() }
      draw()
    },
    increment(count = 1) {
      stage.steps += count
      if (stage.steps === stage.total || now() - lastDrawnAt >= redrawIntervalMs) draw()
    },
    clear: () => write(eraseLineSequence),
  }
}

/** Formats a line such as `copying   50 % ━━━───`. Without a total, it shows only the count. */
export function formatProgressLine(label: string, completed: number, total: number | null): string {
  if (total === null) return `${label}  ${completed > 0 ? completed.toLocaleString('en-US') : ''}`.trimEnd()

  const fraction = total === 0 ? 1 : Math.min(1, completed / total)
  const filled = Math.round(fraction * barWidth)
  const bar = '━'.repeat(filled) + '─'.repeat(barWidth - filled)

  return `${label}  ${String(Math.floor(fraction * 100)).padStart(3)} % ${bar}`
}
