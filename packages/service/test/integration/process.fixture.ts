import type { AddressInfo } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { buildService, commonEnvSchema, DurableJSONFile, readConfig, runMain, startService } from '@bazaar/service'
import Type from 'typebox'

// A small service for the tests to start, stop and break. It prints `listening` when it is ready.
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
    console.log('request received')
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
    throw new Error('something failed after the response')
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
    // Block the event loop like a busy server, so that several new connections wait for the next turn.
    const busyUntil = performance.now() + 3
    while (performance.now() < busyUntil) {}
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
