import { randomInt } from 'node:crypto'
import { existsSync } from 'node:fs'
import { totalmem } from 'node:os'
import { join } from 'node:path'
import { keepFormatFile, socketPath, systemClock } from '@bazaar/contract'
import { rssMiB, runMain, startService } from '@bazaar/service'
import { orderApp } from './app.ts'
import { orderConfig } from './config.ts'
import type { LogPlace } from './log/replicated-log.ts'
import { openRaftLog } from './raft-log/open-raft-log.ts'
import { buildReplica } from './replica.ts'

/** A machine with at most this much RAM counts as small. Its replicas keep fewer idempotency keys, to save memory. */
const littleBytes = 1.5 * 2 ** 30

/** How often the replica checks whether the system clock has jumped. */
const clockLookMs = 1000

/** The numeric log levels of the logging library pino. */
const [warning, fatal] = [40, 60]

await runMain(async () => {
  const config = orderConfig()
  const { name, data, database, supervised } = config
  const say = (level: number, msg: string): void =>
    console.log(JSON.stringify({ level, time: new Date().toISOString(), name, msg }))
  const place: LogPlace = {
    ...config,
    warn: message => say(warning, message),
    fatal: error => {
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
    keyLimits: { entriesMin: 1_000_000, entriesMax: totalmem() > littleBytes ? 10_000_000 : 2_000_000 },
    wallClock: Date.now,
    wantedZone: process.env.BAZAAR_TIME_ZONE || undefined,
    mayRaiseFormat: () => !existsSync(join(data, keepFormatFile)),
    seed: randomInt(2 ** 32),
    rssMiB,
  })

  await startService({
    listeners: [{ app: orderApp(name, replica), listen: { socket: socketPath(data, name) } }],
    supervised,
    onStop: () => replica.stop(),
  })

  let said: string | undefined
  setInterval(() => {
    const message = replica.clockWarning()
    if (message !== undefined && message !== said) say(warning, message)
    said = message
  }, clockLookMs).unref()
  await replica.run()
})
