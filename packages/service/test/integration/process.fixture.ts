import type { AddressInfo } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { buildService, commonEnvSchema, DurableJSONFile, readConfig, runMain, startService } from '@bazaar/service'
import Type from 'typebox'

// A service as the apps are, for the tests to start, stop and break. It prints `listening` once it listens.
await runMain(async () => {
  const config = readConfig(
    Type.Object({
      ...commonEnvSchema,
      FIXTURE_SOCKET: Type.String(),
      FIXTURE_FILE: Type.Optional(Type.String()),
    }),
  )

  const app = buildService({ name: config.BAZAAR_NAME })
  app.get('/slow', async () => {
    console.log('asked')
    await delay(300)
    return { done: true }
  })
  app.get('/crash', () => {
    setImmediate(() => {
      throw new Error('something broke')
    })
    return {}
  })

  app.get('/bug', async () => {
    throw new Error('something failed')
  })
  app.get('/late-bug', async (_request, reply) => {
    reply.send({ done: true })
    throw new Error('something failed after the answer')
  })

  const file = config.FIXTURE_FILE === undefined ? null : new DurableJSONFile<string>(config.FIXTURE_FILE)
  app.get('/write', async () => {
    try {
      await file?.write('newer')
      return 'written'
    } catch (error) {
      return (error as NodeJS.ErrnoException).code
    }
  })

  const publicApp = buildService({ name: config.BAZAAR_NAME })
  publicApp.get('/', () => {
    // As long as a turn of the event loop takes on a busy machine, several new connections wait for the next.
    for (const end = performance.now() + 3; performance.now() < end; );
    return { done: true }
  })
  await startService({
    listeners: [
      { app, listen: { socket: config.FIXTURE_SOCKET } },
      { app: publicApp, listen: { host: '127.0.0.1', port: 0 } },
    ],
    isSupervised: config.BAZAAR_SUPERVISED === 1,
    onStop: async () => console.log('stopped'),
  })

  console.log('port', (publicApp.server.address() as AddressInfo).port, 'listening')
})
