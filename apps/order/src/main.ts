import { randomInt } from 'node:crypto'
import { existsSync } from 'node:fs'
import { totalmem } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '@bazaar/contract'
import { keepFormatFile, socketPath } from '@bazaar/data-directory'
import { getRssMiB, runMain, startService } from '@bazaar/service'
import { buildOrderApp } from './app.ts'
import { readOrderConfig } from './config.ts'
import type { ReplicatedLogOptions } from './log/replicated-log.ts'
import { openRaftLog } from './raft-log/open-raft-log.ts'
import { buildReplica } from './replica.ts'

/** A machine with at most this much RAM counts as small. Its replicas keep fewer idempotency keys, to save memory. */
const littleBytes = 1.5 * 2 ** 30

/** How often the replica checks whether the system clock has jumped. */
const clockLookMs = 1000

/** The numeric log levels of the logging library pino. */
const [warning, fatal] = [40, 60]

await runMain(async () => {
  const config = readOrderConfig()
  const { name, dataDirectory: data, databaseUrl: database, supervised } = config
  const say = (level: number, msg: string): void =>
    console.log(JSON.stringify({ level, time: new Date().toISOString(), name, msg }))
  const place: ReplicatedLogOptions = {
    ...config,
    warn: message => say(warning, message),
    onFatalError: error => {
      say(fatal, `cannot go on: ${error.stack}`)
      process.exit(1)
    },
  }

  const openLog =
    database === '' ? openRaftLog(place) : (await import('./postgres-log/open-postgres-log.ts')).openPostgresLog(place)
  const replica = await buildReplica({
    name,
    openLog,
    clock: systemClock,
    keyLimits: { minEntries: 1_000_000, maxEntries: totalmem() > littleBytes ? 10_000_000 : 2_000_000 },
    wallClock: Date.now,
    configuredTimeZone: process.env.BAZAAR_TIME_ZONE || undefined,
    canUpgradeFormat: () => !existsSync(join(data, keepFormatFile)),
    seed: randomInt(2 ** 32),
    getRssMiB,
  })

  await startService({
    listeners: [{ app: buildOrderApp(name, replica), listen: { socket: socketPath(data, name) } }],
    isSupervised: supervised,
    onStop: () => replica.stop(),
  })

  let said: string | undefined
  setInterval(() => {
    const message = replica.getClockWarning()
    if (message !== undefined && message !== said) say(warning, message)
    said = message
  }, clockLookMs).unref()
  await replica.start()
})
