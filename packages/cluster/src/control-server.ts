import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { claimSocket, socketPath } from '@bazaar/contract'
import { type Action, actions, type Control } from './control.ts'
import { controlSocket } from './data-folder.ts'
import { ClusterError, type ClusterReason, type ControlErrorBody, type ControlReason } from './errors.ts'

/** The HTTP status for a reason. Reasons that are not listed here get the status 500. */
const codeOf: Partial<Record<ClusterReason, number>> = {
  UNKNOWN_PROCESS: 404,
  WRONG_STATE: 409,
  NO_LEADER: 503,
  NOT_RUNNING: 503,
}

export interface ControlServer {
  /** Lets `control` answer all further requests. Before this call, every request gets a 503. */
  serve(control: Control): void
  close(): Promise<void>
}

/**
 * Listens on the supervisor's socket (mode 0600) for `GET /status` and `POST /processes/NAME/ACTION`. With the action
 * `kill?hold`, the process is killed and not restarted. Throws `ALREADY_RUNNING` if another supervisor answers on the socket.
 * `GET /turn` is answered once all earlier callers of this route have closed their connections.
 */
export async function openControl(data: string, socket = controlSocket): Promise<ControlServer> {
  const path = socketPath(data, socket)
  let control: Control | null = null
  let turns: Promise<unknown> = Promise.resolve()
  const server = createServer((request, response) => {
    if (request.url !== '/turn') return void answer(control, request, response)
    turns = Promise.allSettled([turns.then(() => response.flushHeaders()), once(response, 'close')])
  })
  if (!(await claimSocket(server, path))) {
    const advice = 'stop it, or choose another folder with --data'
    throw new ClusterError('ALREADY_RUNNING', `a cluster runs on ${data} already; ${advice}`)
  }
  return {
    serve(by) {
      control = by
    },
    async close() {
      server.closeAllConnections()
      server.close()
      await once(server, 'close')
    },
  }
}

async function answer(control: Control | null, request: IncomingMessage, response: ServerResponse): Promise<void> {
  try {
    if (control === null) throw new ClusterError('NOT_RUNNING', 'the cluster is about to start')
    const body = await act(control, request)
    if (body === null) refuse(response, 404, 'ROUTE_NOT_FOUND', `no ${request.url}`)
    else send(response, 200, body)
  } catch (error) {
    const { message } = error as Error
    if (error instanceof ClusterError) refuse(response, codeOf[error.reason] ?? 500, error.reason, message)
    else refuse(response, 500, 'INTERNAL', message)
  }
}

async function act(control: Control, request: IncomingMessage): Promise<unknown> {
  const url = URL.parse(request.url ?? '/', 'http://supervisor')
  if (url === null) return null
  if (request.method === 'GET' && url.pathname === '/status') return control.status()
  const [, name, action] = /^\/processes\/([^/]*)\/([a-z]+)$/.exec(url.pathname) ?? []
  if (request.method !== 'POST' || name === undefined || !actions.includes(action as Action)) return null
  const target = decodedName(name)
  if (action === 'kill') return { name: await control.kill(target, { keepDown: url.searchParams.has('hold') }) }
  return { name: await control[action as Exclude<Action, 'kill'>](target) }
}

function decodedName(name: string): string {
  try {
    return decodeURIComponent(name)
  } catch {
    throw new ClusterError('UNKNOWN_PROCESS', `no process is called ${JSON.stringify(name)}`)
  }
}

function refuse(response: ServerResponse, code: number, reason: ControlReason, message: string): void {
  const body: ControlErrorBody = { error: { code, reason, message } }
  send(response, code, body)
}

function send(response: ServerResponse, code: number, body: unknown): void {
  response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(body))
}
