import { exitCodes } from './command.ts'

/** True if the command runs under `nohup`, so it must survive a closed terminal. The launcher `bin/bazaar` sets the variable. */
const outlivesTerminal = (process.env.BAZAAR_NOHUP ?? '') !== ''

// Child processes must not inherit this variable: they should exit when the terminal closes.
delete process.env.BAZAAR_NOHUP
if (outlivesTerminal) process.on('SIGHUP', () => {})

/** The signals that end a command. The terminal sends SIGHUP when it is closed. */
export const terminationSignals: readonly NodeJS.Signals[] = outlivesTerminal
  ? ['SIGINT', 'SIGTERM']
  : ['SIGINT', 'SIGTERM', 'SIGHUP']

const ends = new Set<() => Promise<void>>()
let interrupted = false

/** True after Ctrl-C or a termination signal. Errors that follow from the interruption need no message. */
export function isInterrupted(): boolean {
  return interrupted
}

/** Registers a cleanup function that runs before the command exits on Ctrl-C. Returns a function that unregisters it. */
export function onInterrupt(end: () => Promise<void>): () => void {
  if (ends.size === 0) for (const signal of terminationSignals) process.on(signal, interrupt)
  ends.add(end)
  return () => {
    ends.delete(end)
    if (ends.size === 0 && !interrupted) for (const signal of terminationSignals) process.off(signal, interrupt)
  }
}

function interrupt(): void {
  // A second Ctrl-C ends the command at once, even if files or processes then stay behind.
  if (interrupted) process.exit(exitCodes.failed)
  interrupted = true
  process.stderr.write(`${supportsProgressBar(process.stderr) ? '\r\x1b[2K' : ''}bazaar: interrupted\n`)
  void Promise.allSettled([...ends].map(end => end())).then(() => process.exit(exitCodes.failed))
}

/** Whether this output is a terminal that can draw a progress bar and remove it again. */
export function supportsProgressBar(
  stream: NodeJS.WriteStream,
  terminal: string | undefined = process.env.TERM,
): boolean {
  return stream.isTTY && terminal !== 'dumb'
}
