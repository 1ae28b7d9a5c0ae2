import { Requester } from '@bazaar/client'
import { BazaarError, type ErrorBody } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { FastifyRequest } from 'fastify'
import { routeOptions } from '../http/route-options.ts'

/** How long the supervisor may take to start, pause or kill a process, in ms. */
export const supervisorActionTimeoutMs = 25_000

export interface SupervisedProcessStatus {
  name: string
  pid: number | null
  state: string
}

/** Client of the supervisor, which starts and kills the processes of the shop. */
export class SupervisorClient {
  readonly #requester: Requester

  constructor(socket: string) {
    this.#requester = new Requester(socket, 4)
  }

  async listProcesses(): Promise<SupervisedProcessStatus[]> {
    return ((await this.#ask('GET', '/status')) as { listProcesses: SupervisedProcessStatus[] }).listProcesses
  }

  /** Starts, pauses or kills a process. With `keepDown`, a killed process is not restarted automatically. */
  controlProcess(name: string, action: string, { keepDown = false } = {}): Promise<unknown> {
    const path = `/processes/${encodeURIComponent(name)}/${encodeURIComponent(action)}`
    return this.#ask('POST', keepDown ? `${path}?hold` : path)
  }

  close(): Promise<void> {
    return this.#requester.close()
  }

  async #ask(method: 'GET' | 'POST', path: string): Promise<unknown> {
    const { status, body } = await this.#requester.send(method, path, undefined, {
      timeoutMs: supervisorActionTimeoutMs,
    })
    if (status === 200) return body
    const message = (body as Partial<ErrorBody> | null)?.error?.message ?? `the supervisor answered ${status}`
    throw new BazaarError(status === 404 ? 'ROUTE_NOT_FOUND' : 'WRONG_STATE', message)
  }
}

type Named = { Params: { name: string; action: string } }

/** Adds the routes with which the web UI kills, pauses and starts processes. Only trial shops and classroom demos have them. */
export function registerProcessRoutes(app: Service, supervisor: SupervisorClient): void {
  /** Refuses requests from pages of other websites, even if these pages know the owner's token. */
  const preValidation = async ({ headers: { origin, host } }: FastifyRequest) => {
    if (origin === undefined || URL.parse(origin)?.host === host) return
    throw new BazaarError('UNAUTHORIZED', `Origin must be this shop's own, got ${JSON.stringify(origin)}`)
  }

  const options = { preValidation, ...routeOptions({ requires: 'owner' }) }

  app.get('/page/processes', options, async () => {
    const processes = await supervisor.listProcesses()
    return { data: processes.map(({ name, state }) => ({ name, state })) }
  })

  app.post<Named>('/page/processes/:name/:action', options, async ({ params: { name, action } }) => {
    const isFrontend = name.startsWith('frontend')
    // The web UI must not pause a front-end, because the request to resume it would have to go through that front-end.
    if (isFrontend && action !== 'kill') {
      throw new BazaarError('WRONG_STATE', `${name} can be killed, but not ${action}d here`)
    }

    // For the demo, a process killed from the web UI stays down. The exception is a front-end, which serves that UI.
    return { data: await supervisor.controlProcess(name, action, { keepDown: action === 'kill' && !isFrontend }) }
  })
}
