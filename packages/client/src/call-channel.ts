import type { Duplex } from 'node:stream'
import {
  BazaarError,
  type ConnectionError,
  LineSplitter,
  maxRpcMessageBytes,
  type RpcEndpoint,
  type RpcRequest,
  type RpcResponse,
} from '@bazaar/contract'
import { afterPendingIO, type Requester, requestTimeoutMs } from './requester.ts'

interface PendingCall<Result> {
  resolve: (result: Result) => void
  reject: (error: Error) => void
  timer: NodeJS.Timeout
  /** The channel's response count when the call was sent. It shows whether the server has been silent since. */
  responsesWhenSent: number
}

/**
 * An RPC client that sends each call as a line of JSON over one upgraded HTTP connection. A call takes 0.076 ms this
 * way, compared with 0.184 ms as an HTTP request. It connects on the first call, and again after a failure.
 */
export class CallChannel<Payload, Result> {
  readonly #requester: Requester
  readonly #endpoint: RpcEndpoint
  readonly #pending = new Map<number, PendingCall<Result>>()
  #lastId = 0
  #responseCount = 0
  #socket: Duplex | null = null
  #connecting: Promise<Duplex> | null = null
  #isClosed = false

  constructor(requester: Requester, endpoint: RpcEndpoint) {
    this.#requester = requester
    this.#endpoint = endpoint
  }

  /**
   * Sends a call and returns its result.
   *
   * @throws BazaarError if the server responds with an error; ConnectionError after `timeoutMs`. If the connection was
   * silent for all that time, it counts as dead and all pending calls fail.
   */
  call(payload: Payload, timeoutMs: number = requestTimeoutMs): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) return reject(this.#createError('closed'))

      const id = ++this.#lastId
      const timer = setTimeout(() => afterPendingIO(() => this.#onTimeout(id, timeoutMs)), timeoutMs)
      this.#pending.set(id, { resolve, reject, timer, responsesWhenSent: this.#responseCount })

      const line = `${JSON.stringify({ id, call: payload } satisfies RpcRequest<Payload>)}\n`
      if (this.#socket !== null) this.#socket.write(line)
      else this.#sendWhenConnected(line, id, timeoutMs)
    })
  }

  close(): void {
    this.#isClosed = true
    this.#disconnect('closed')
  }

  #sendWhenConnected(line: string, id: number, timeoutMs: number): void {
    this.#connecting ??= this.#connect(timeoutMs)
    this.#connecting.then(
      socket => {
        if (this.#pending.has(id)) socket.write(line)
      },
      error => this.#takePending(id)?.reject(error),
    )
  }

  async #connect(timeoutMs: number): Promise<Duplex> {
    const { path, protocol } = this.#endpoint
    try {
      const socket = await this.#requester.upgrade(path, protocol, { timeoutMs })
      if (this.#isClosed) socket.destroy()
      else this.#listen(socket)
      return socket
    } finally {
      this.#connecting = null
    }
  }

  #listen(socket: Duplex): void {
    const splitter = new LineSplitter(maxRpcMessageBytes)
    this.#socket = socket

    const onFailure = (reason: string): void => {
      if (this.#socket === socket) this.#disconnect(reason)
      else socket.destroy()
    }

    socket.on('data', (chunk: Buffer) => {
      try {
        for (const line of splitter.push(chunk)) this.#onResponse(JSON.parse(line))
      } catch (error) {
        onFailure((error as Error).message)
      }
    })

    socket.on('end', () => onFailure('the peer ended the connection'))
    socket.on('error', error => onFailure(error.message))
    socket.on('close', () => onFailure('the connection was closed'))
  }

  #onResponse(response: RpcResponse<Result>): void {
    const pending = this.#takePending(response.id)
    this.#responseCount++
    if (response.error === undefined) pending?.resolve(response.result)
    else pending?.reject(BazaarError.from(response) ?? this.#createError(response.error.message))
  }

  #takePending(id: number): PendingCall<Result> | undefined {
    const pending = this.#pending.get(id)
    if (pending === undefined) return undefined

    clearTimeout(pending.timer)
    this.#pending.delete(id)

    return pending
  }

  /** Fails this call. If no response at all has arrived since it was sent, the server is hung, so all calls fail. */
  #onTimeout(id: number, timeoutMs: number): void {
    const reason = `no response within ${timeoutMs} ms`
    const wasSilent = this.#responseCount === this.#pending.get(id)?.responsesWhenSent
    if (wasSilent) this.#disconnect(reason)
    else this.#takePending(id)?.reject(this.#createError(reason))
  }

  /** Closes the connection and fails all pending calls, although the server may have executed them. */
  #disconnect(reason: string): void {
    this.#socket?.destroy()
    this.#socket = null
    const error = this.#createError(reason)
    for (const id of [...this.#pending.keys()]) this.#takePending(id)?.reject(error)
  }

  #createError(reason: string): ConnectionError {
    return this.#requester.createConnectionError(this.#endpoint.path, reason)
  }
}
