import { Requester } from '@bazaar/client'
import { BazaarError, type ErrorBody } from '@bazaar/contract'

/** How long the supervisor may take to start, pause, or kill a process. */
export const supervisorActionTimeoutMs = 25_000
const maxConnections = 4

export interface SupervisedProcessStatus {
  name: string
  pid: number | null
  state: string
}

/** A client for the supervisor, which starts and kills the shop's processes. */
export class SupervisorClient {
  readonly #requester: Requester

  constructor(socket: string) {
    this.#requester = new Requester(socket, maxConnections)
  }

  async listProcesses(): Promise<SupervisedProcessStatus[]> {
    const status = (await this.#send('GET', '/status')) as { processes: SupervisedProcessStatus[] }
    return status.processes
  }

  /** Starts, pauses, or kills a process. With `keepDown`, a killed process isn't restarted automatically. */
  controlProcess(name: string, action: string, { keepDown = false } = {}): Promise<unknown> {
    const path = `/processes/${encodeURIComponent(name)}/${encodeURIComponent(action)}`
    return this.#send('POST', keepDown ? `${path}?hold` : path)
  }

  close(): Promise<void> {
    return this.#requester.close()
  }

  async #send(method: 'GET' | 'POST', path: string): Promise<unknown> {
    const { status, body } = await this.#requester.send(method, path, undefined, {
      timeoutMs: supervisorActionTimeoutMs,
    })
    if (status === 200) return body

    const message = (body as Partial<ErrorBody> | null)?.error?.message ?? `the supervisor responded with ${status}`
    throw new BazaarError(status === 404 ? 'ROUTE_NOT_FOUND' : 'WRONG_STATE', message)
  }
}
