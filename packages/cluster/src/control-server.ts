import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { unescape as decode } from 'node:querystring'
import { claimSocket, socketPath } from '@bazaar/data-directory'
import { type ClusterControl, type ProcessAction, processActions } from './control.ts'
import { controlSocketName } from './data-directory.ts'
import { ClusterError, type ControlError } from './errors.ts'

const codeOf: Record<string, number> = { UNKNOWN_PROCESS: 404, WRONG_STATE: 409, NO_LEADER: 503, NOT_RUNNING: 503 }

/** Opens the supervisor's HTTP API on a unix socket. Throws `ALREADY_RUNNING` if another supervisor has the socket. */
export async function startControlServer(data: string, socket = controlSocketName) {
  let control: ClusterControl | null = null
  let turns: Promise<unknown> = Promise.resolve()
  const server = createServer((request, response) => {
    if (request.url !== '/turn') return void answer(control, request, response)
    // `GET /turn` is a lock that lets only one command at a time restart processes. Callers wait in a queue.
    // Sending the response headers grants the lock, and the caller releases it by disconnecting.
    turns = Promise.allSettled([turns.then(() => response.flushHeaders()), once(response, 'close')])
  })
  if (!(await claimSocket(server, socketPath(data, socket)))) {
    const advice = 'stop it, or choose another folder with --data'
    throw new ClusterError('ALREADY_RUNNING', `a cluster runs on ${data} already; ${advice}`)
  }

  return {
    serve(by: ClusterControl): void {
      control = by
    },
    async close(): Promise<void> {
      server.closeAllConnections()
      server.close()
      await once(server, 'close')
    },
  }
}

async function answer(
  control: ClusterControl | null,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  response.setHeader('content-type', 'application/json')
  const send = (code: number, body: unknown) => response.writeHead(code).end(JSON.stringify(body))
  const refuse = (error: ControlError) => send(error.code, { error })

  try {
    if (control === null) throw new ClusterError('NOT_RUNNING', 'the cluster is about to start')
    const body = await act(control, request)
    if (body === null) refuse({ code: 404, reason: 'ROUTE_NOT_FOUND', message: `no ${request.url}` })
    else send(200, body)
  } catch (error) {
    const reason = error instanceof ClusterError ? error.reason : 'INTERNAL'
    refuse({ code: codeOf[reason] ?? 500, reason, message: (error as Error).message })
  }
}

async function act(control: ClusterControl, request: IncomingMessage): Promise<unknown> {
  const url = URL.parse(request.url ?? '/', 'http://supervisor')
  if (url === null) return null
  if (request.method === 'GET' && url.pathname === '/status') return control.status()

  const [, name, action] = /^\/processes\/([^/]*)\/([a-z]+)$/.exec(url.pathname) ?? []
  if (request.method !== 'POST' || name === undefined || !processActions.includes(action as ProcessAction)) return null

  const target = decode(name)
  if (action === 'kill') return { name: await control.kill(target, { keepDown: url.searchParams.has('hold') }) }
  return { name: await control[action as Exclude<ProcessAction, 'kill'>](target) }
}
