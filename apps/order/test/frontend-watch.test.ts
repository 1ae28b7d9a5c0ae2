import { once } from 'node:events'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { sleep } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { ManualClock } from '../../../packages/contract/test/manual-clock.ts'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { FrontendWatch, pingFrontend } from '../src/frontend-watch.ts'

function startWatch(t: Test) {
  const clock = new ManualClock()
  const frontend = { ping: async () => {} }
  const watch = new FrontendWatch(() => frontend.ping(), clock)
  const stopping = new AbortController()
  t.teardown(() => stopping.abort())
  void watch.run(stopping.signal)

  return { clock, frontend, getState: () => [watch.isWorking(), watch.failure] }
}

for (const [name, ping] of [
  ['hangs', () => new Promise<void>(() => {})],
  ['is down', () => Promise.reject(new Error('ECONNREFUSED'))],
]) {
  t.test(`a frontend that ${name} is doubted within seconds, and has failed after 20`, async t => {
    const { clock, frontend, getState } = startWatch(t)
    await clock.advance(2499)
    t.strictSame(getState(), [true, null])

    frontend.ping = ping
    await clock.advance(3000)
    t.strictSame(getState(), [false, null])
    await clock.advance(17_000)
    t.strictSame(getState(), [false, null])
    await clock.advance(1)
    t.strictSame(getState(), [false, "this server's frontend hasn't responded for 20 s"])

    frontend.ping = async () => {}
    await clock.advance(2500)
    t.strictSame(getState(), [true, null])
  })
}

t.test("a frontend that takes 15 seconds for each response hasn't failed", async t => {
  const { clock, frontend, getState } = startWatch(t)
  frontend.ping = () => sleep(clock, 15_000)

  const failures = new Set()
  for (let second = 0; second < 60; second++) {
    await clock.advance(1000)
    failures.add(getState()[1])
  }
  t.strictSame([...failures], [null])
})

t.test('any response from the socket counts', async t => {
  const path = join(createTempDirectory(), 'frontend')
  await t.rejects(pingFrontend(path, '/secrets'), /ENOENT/)

  const server = createServer(({ url }, response) => response.writeHead(503).end(JSON.stringify({ url })))
  await once(server.listen(path), 'listening')
  t.teardown(() => server.close())
  t.strictSame(await pingFrontend(path, '/secrets'), { url: '/secrets' })
})
