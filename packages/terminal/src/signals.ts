import { exitCodes } from './command.ts'

/** True if the command runs under `nohup` and must survive a closed terminal. `bin/bazaar` sets the variable. */
const isNohup = (process.env.BAZAAR_NOHUP ?? '') !== ''

// Child processes must not inherit this variable: they should exit when the terminal closes.
delete process.env.BAZAAR_NOHUP
if (isNohup) process.on('SIGHUP', () => {})

/** The signals that stop a command. A terminal sends SIGHUP when it closes. */
export const terminationSignals: readonly NodeJS.Signals[] = isNohup
  ? ['SIGINT', 'SIGTERM']
  : ['SIGINT', 'SIGTERM', 'SIGHUP']

/** Moves the cursor to the start of the line and erases the line. */
export const eraseLineSequence = '\r\x1b[2K'

const cleanupHandlers = new Set<() => Promise<void>>()
let interrupted = false

/** True after Ctrl-C or a termination signal. Errors caused by the interruption aren't worth reporting. */
export function isInterrupted(): boolean {
  return interrupted
}

/** Registers a cleanup function to run before the command exits on Ctrl-C. Returns a function that unregisters it. */
export function onInterrupt(cleanUp: () => Promise<void>): () => void {
  if (cleanupHandlers.size === 0) {
    for (const signal of terminationSignals) process.on(signal, handleInterrupt)
  }
  cleanupHandlers.add(cleanUp)

  return () => {
    cleanupHandlers.delete(cleanUp)
    if (cleanupHandlers.size > 0 || interrupted) return
    for (const signal of terminationSignals) process.off(signal, handleInterrupt)
  }
}

function handleInterrupt(): void {
  // A second Ctrl-C exits immediately, even if that leaves files or processes behind.
  if (interrupted) process.exit(exitCodes.failed)
  interrupted = true

  if (supportsProgressBar(process.stderr)) process.stderr.write(eraseLineSequence)
  process.stderr.write('bazaar: interrupted\n')
  void Promise.allSettled([...cleanupHandlers].map(cleanUp => cleanUp())).then(() => process.exit(exitCodes.failed))
}

/** Whether the stream is a terminal that can draw and erase a progress bar. */
export function supportsProgressBar(
  stream: NodeJS.WriteStream,
  terminal: string | undefined = process.env.TERM,
): boolean {
  return stream.isTTY && terminal !== 'dumb'
}
