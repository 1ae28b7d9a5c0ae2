import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { socketPath } from '@bazaar/data-directory'
import { type CommandDefinition, runCommand } from '@bazaar/terminal'
import type { Test } from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'

/** In the shop's time zone, which is 13 hours ahead of UTC, it's already December 21. */
const nowMs = Date.parse('2026-12-20T12:30:00Z')
const replicas = [
  { role: 'down' },
  { role: 'follower', zone: 'UTC' },
  { role: 'leader', zone: 'UTC', chosenZone: { name: 'Pacific/Auckland', since: 0, before: 'UTC' } },
]

/** By method and path. A response with an `error` gets its code as the status. */
type Routes = Record<string, object | ((query: Record<string, string>) => object)>

/** Serves `routes` as a shop's frontend and its supervisor, and runs commands against them in this process. */
export async function startFakeShop(t: Test, routes: Routes = {}) {
  const data = createTempDirectory()
  const requests: string[] = []
  const writes: { route: string; body: unknown; ifMatch?: string }[] = []
  const background: Routes = {
    'GET /status': () => ({ url, data, pid: process.pid, processes: [] }),
    'GET /cluster': { data: { replicas, frontend: {} } },
    'GET /store': { data: { state: 'none' } },
  }

  const listen = async (address: object) => {
    const server = createServer(async (request, response) => {
      const { pathname, searchParams } = new URL(request.url, 'http://127.0.0.1')
      const route = `${request.method} ${pathname}`
      const body = await text(request)
      if (!(route in background)) requests.push(`${request.method} ${request.url}`)
      if (body !== '') writes.push({ route, body: JSON.parse(body), ifMatch: request.headers['if-match'] })

      const answer = routes[route] ?? background[route] ?? createFailure(404, 'ROUTE_NOT_FOUND')
      const result = typeof answer === 'function' ? answer(Object.fromEntries(searchParams)) : answer
      response.writeHead(result.error?.code ?? 200, { 'content-type': 'application/json', connection: 'close' })
      response.end(JSON.stringify(result))
    })
    t.teardown(() => server.close())
    await once(server.listen(address), 'listening')
    return server
  }

  const frontend = await listen({ host: '127.0.0.1', port: 0 })
  const url = `http://127.0.0.1:${frontend.address().port}`
  await listen({ path: socketPath(data, 'supervisor') })

  const output: string[] = []
  const print = (lines: string) => output.push(...lines.split('\n'))
  t.intercept(console, 'log', { value: print })
  t.intercept(console, 'error', { value: print })
  t.intercept(process, 'env', { value: { ADMIN_TOKEN: 'owner-token' } })
  t.intercept(Date, 'now', { value: () => nowMs })
  t.capture(process, 'chdir')

  /** Returns the printed lines, with each table row as its cells between bars. Forgets the previous run. */
  const run = async (command: CommandDefinition, ...args: string[]) => {
    for (const list of [requests, writes, output]) list.length = 0
    await runCommand(command, [...args, '--data', data])
    return output.filter(line => !/^─*$/.test(line)).map(line => line.trim().replaceAll(/ {2,}/g, ' | '))
  }

  return { data, url, requests, writes, output, run }
}

export const createFailure = (code: number, reason: string) => ({ error: { code, reason, message: reason } })
