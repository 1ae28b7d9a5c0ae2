import { bazaarVersion, shopSettings } from '@bazaar/contract'
import { type Logger, pino } from 'pino'
import { readSettingsFromEnv } from './config.ts'

/** Creates a logger that writes JSON lines to standard output, at the level that the owner chose with `--log-level`. */
export function createLogger(name: string): Logger {
  const { logLevel } = readSettingsFromEnv(process.env, { logLevel: shopSettings.logLevel })
  return pino({ level: logLevel, base: { name }, timestamp: pino.stdTimeFunctions.isoTime })
}

/** Writes the first line of a process's log. */
export function logStart(name: string): void {
  createLogger(name).info(`starting Bazaar ${bazaarVersion}`)
}
