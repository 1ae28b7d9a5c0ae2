import { BazaarError, ConnectionError } from '@bazaar/contract'
import type { SimulatedNetwork } from './network.ts'
import type { ProcessInstance } from './process-instance.ts'

/**
 * Simulates requests between processes. A call ends with a response, a `BazaarError`, or a `ConnectionError` if the
 * server is down, exits, or doesn't respond in time, or if the connection breaks. A request or response may be late,
 * but it's never lost without one of these errors. The server handles a request even if its caller has given up.
 */
export class SimulatedRpc<Service> {
  readonly #network: SimulatedNetwork
  readonly #services = new Map<ProcessInstance, Service>()

  constructor(network: SimulatedNetwork) {
    this.#network = network
  }

  /** Serves requests to this process with `service` until the process exits. */
  serve(instance: ProcessInstance, service: Service): void {
    this.#services.set(instance, service)
    instance.onExit(() => this.#services.delete(instance))
  }

  call<T>(
    from: ProcessInstance,
    to: string,
    timeoutMs: number,
    invoke: (service: Service) => Promise<T> | T,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      if (!from.beginIo()) return

      const network = this.#network
      let isPending = true
      let removeExitListener = (): void => {}

      const finish = (settle: () => void): void => {
        if (!isPending) return
        isPending = false
        removeExitListener()
        removeDisconnectListener()
        from.clock.clearTimer(timer)
        settle()
      }

      const fail = (reason: string): void =>
        finish(() => reject(new ConnectionError(`${from.name} to ${to}: ${reason}`)))
      const timer = from.clock.setTimer(() => fail(`no response within ${timeoutMs} ms`), timeoutMs)
      const removeDisconnectListener = network.onDisconnect(from.name, to, () =>
        from.after(0, () => fail('connection reset')),
      )

      const sendBack = (onArrival: () => void): void => network.transmit(to, from.name, () => from.deliver(onArrival))

      network.transmit(from.name, to, () => {
        const server = network.findProcess(to)
        const service = server === null ? undefined : this.#services.get(server)
        if (server === null || service === undefined) return sendBack(() => fail('connection refused'))

        const respond = (settle: () => void): void => {
          if (!server.isDead) sendBack(() => finish(settle))
        }

        if (isPending) removeExitListener = server.onExit(() => sendBack(() => fail('connection closed')))
        server.deliver(() => {
          void handleRequest(service, invoke).then(
            value => respond(() => resolve(value)),
            error => respond(() => reject(error)),
          )
        })
      })
    })
  }
}

/** Calls the service and passes its response through JSON, so that processes never share objects. */
async function handleRequest<Service, T>(service: Service, invoke: (service: Service) => Promise<T> | T): Promise<T> {
  try {
    const value = await invoke(service)
    return value === undefined ? value : (JSON.parse(JSON.stringify(value)) as T)
  } catch (error) {
    if (error instanceof BazaarError) throw BazaarError.from(error.toBody()) as BazaarError
    // A real service turns any unknown error into a 500.
    throw new BazaarError('INTERNAL', String(error))
  }
}
