import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { findFreePort } from '../../packages/lab/src/free-port.ts'
import { getProxySkipReason, startProxy } from '../../test/support/reverse-proxy.ts'
import { createTempDirectory } from '../../test/support/temp-directory.ts'
import { waitFor } from '../../test/support/wait.ts'

const skip = getProxySkipReason('caddy')

t.test("requests that arrive during a restart never get each other's bodies", { skip }, async t => {
  const shopPort = await findFreePort()
  const { url, hasTried } = await startCaddy(t, shopPort)

  const buyers = ['ada', 'bob', 'eve', 'joe']
  const responses: Promise<Response>[] = []
  for (const buyer of buyers) {
    responses.push(fetch(`${url}/${buyer}`, { method: 'POST', body: buyer }))
    await waitFor(`Caddy has tried to forward ${buyer}'s request`, () => hasTried(`/${buyer}`))
  }

  const swapped: string[] = []
  const shop = createServer(async (request, response) => {
    // Caddy aborts a request whose body it no longer has, and answers it with a 502.
    const body = await text(request).catch(() => null)
    if (body !== null && request.url !== `/${body}`) swapped.push(`${request.url} got "${body}"`)
    response.end(body)
  })
  t.teardown(() => shop.close().closeAllConnections())
  await once(shop.listen(shopPort, '127.0.0.1'), 'listening')

  await Promise.all(responses)
  t.strictSame(swapped, [])

  const retries = buyers.map(async buyer => (await fetch(`${url}/${buyer}`, { method: 'POST', body: buyer })).text())
  t.strictSame(await Promise.all(retries), buyers)
})

/** Starts Caddy with the instance's proxy settings, on loopback and without certificates. */
async function startCaddy(t: Test, shopPort: number) {
  const [snippet] =
    /^\(shop\) .*?^\}/ms.exec(readFileSync(new URL('../instance/Caddyfile', import.meta.url), 'utf8')) ?? []
  const url = `http://127.0.0.1:${await findFreePort()}`
  const logFile = join(createTempDirectory(), 'caddy.log')
  writeFileSync(logFile, '')

  await startProxy(t, 'env', (directory, socket) => {
    const file = join(directory, 'Caddyfile')
    const options = `{\n admin unix/${socket}\n auto_https off\n log {\n level debug\n output file ${logFile}\n }\n}`
    writeFileSync(file, `${options}\n${snippet}\n${url} {\n bind 127.0.0.1\n import shop\n}\n`)

    // With one core, as on a t2.micro, all requests share a pool of buffers.
    const variables = [`XDG_CONFIG_HOME=${directory}`, `XDG_DATA_HOME=${directory}`, `PORT=${shopPort}`, 'GOMAXPROCS=1']
    return [...variables, 'caddy', 'run', '--config', file]
  })

  const hasLogged = (message: string) => readFileSync(logFile, 'utf8').includes(message)
  await waitFor('Caddy is listening', () => hasLogged('serving initial configuration'))
  return { url, hasTried: (path: string) => hasLogged(`"uri":"${path}"`) }
}
