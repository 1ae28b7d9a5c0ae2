import { bazaarVersion, shopSettings } from '@bazaar/contract'
import { type Logger, pino } from 'pino'
import { readSettingsFromEnv } from './config.ts'
import { LogOutput } from './log-output.ts'

/** All loggers of a process share one output, which keeps their lines in order. */
let output: LogOutput | undefined

/** Creates a logger that writes JSON lines to standard output, at the level that the owner chose with `--log-level`. */
export function createLogger(name: string): Logger {
  const { logLevel } = readSettingsFromEnv(process.env, { logLevel: shopSettings.logLevel })
  output ??= openStandardOutput()
  return pino({ level: logLevel, base: { name }, timestamp: pino.stdTimeFunctions.isoTime }, output)
}

/** Writes the first line of a process's log. */
export function logStart(name: string): void {
  createLogger(name).info(`starting Bazaar ${bazaarVersion}`)
}

function openStandardOutput(): LogOutput {
  // The first use of `process.stdout` makes a pipe non-blocking, so a write to a full one fails instead of hanging.
  const standardOutput = new LogOutput(process.stdout.fd)
  process.once('exit', () => standardOutput.flushSync())
  return standardOutput
}
