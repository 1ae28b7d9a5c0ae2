import type { IncomingMessage, Server } from 'node:http'
import type { Duplex } from 'node:stream'
import {
  BazaarError,
  type ErrorBody,
  LineSplitter,
  maxRpcMessageBytes,
  type RpcEndpoint,
  type RpcRequest,
  type RpcResponse,
} from '@bazaar/contract'
import { createInternalError } from './error-handler.ts'

/** How many channels (connections on which other processes send calls) may be open at once. Further ones are refused. */
export const maxCallChannels = 64

/** How many response bytes a caller may leave unread before its connection is closed. */
const unsentBytesMax = 8 << 20

/** How long callers may take to read their last answers when the server stops. */
export const callDrainTimeoutMs = 1000

/** Handles a call from another process. A thrown error is sent to the caller. `callerGone` aborts if the caller disconnects. */
export type CallHandler = (asked: unknown, callerGone: AbortSignal) => Promise<unknown>

export interface CallRoute {
  readonly kind: RpcEndpoint
  readonly execute: CallHandler
}

/** Answers the calls that other processes send through a `CallChannel` of `@bazaar/client`. */
export class CallServer {
  readonly #served: readonly CallRoute[]
  readonly #onBug: (error: unknown) => void
  /** Each open channel, with the number of its calls under way. */
  readonly #channels = new Map<Duplex, number>()
  #stopping = false

  /** `onBug` is called with unexpected errors (not BazaarError) from the handlers. The remote caller only gets INTERNAL. */
  constructor(server: Server, served: readonly CallRoute[], onBug: (error: unknown) => void) {
    this.#served = served
    this.#onBug = onBug
    server.on('upgrade', (request, socket, head) => this.#accept(request, socket, head))
  }

  /** Closes each channel after its last answer, at the latest after `lastAnswersMaxMs`. */
  stop(): void {
    this.#stopping = true
    for (const socket of this.#channels.keys()) this.#endIfIdle(socket)
    setTimeout(() => {
      for (const socket of this.#channels.keys()) socket.destroy()
    }, callDrainTimeoutMs).unref()
  }

  #accept({ url, headers }: IncomingMessage, socket: Duplex, head: Buffer): void {
    socket.on('error', () => socket.destroy())
    const calls = this.#served.find(({ kind }) => kind.path === url && kind.protocol === headers.upgrade)
    if (calls === undefined) refuse(socket, '400 Bad Request')
    else if (this.#stopping || this.#channels.size >= maxCallChannels) refuse(socket, '503 Service Unavailable')
    else this.#open(calls, socket, head)
  }

  #open({ kind, execute }: CallRoute, socket: Duplex, head: Buffer): void {
    this.#channels.set(socket, 0)
    const callerGone = new AbortController()
    socket.on('close', () => {
      this.#channels.delete(socket)
      callerGone.abort()
    })
    socket.on('end', () => socket.end())
    socket.write(`HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: ${kind.protocol}\r\n\r\n`)

    const splitter = new LineSplitter(maxRpcMessageBytes)

    const take = (chunk: Buffer): void => {
      try {
        for (const line of splitter.push(chunk)) void this.#answer(socket, callOf(line), execute, callerGone.signal)
      } catch {
        // A malformed line closes the connection, because the data after it cannot be trusted either.
        socket.destroy()
      }
    }

    if (head.length > 0) take(head)
    socket.on('data', take)
  }

  async #answer(
    socket: Duplex,
    { id, call }: RpcRequest<unknown>,
    execute: CallHandler,
    callerGone: AbortSignal,
  ): Promise<void> {
    this.#count(socket, 1)
    const answer = await execute(call, callerGone).then(
      (result): RpcResponse<unknown> => ({ id, result }),
      (error): RpcResponse<unknown> => ({ id, ...this.#bodyOf(error) }),
    )
    this.#count(socket, -1)
    if (socket.destroyed) return

    socket.write(`${JSON.stringify(answer)}\n`)
    if (socket.writableLength > unsentBytesMax) socket.destroy()
    else if (this.#stopping) this.#endIfIdle(socket)
  }

  #bodyOf(error: unknown): ErrorBody {
    if (error instanceof BazaarError) return error.toBody()
    this.#onBug(error)
    return createInternalError().toBody()
  }

  #count(socket: Duplex, difference: number): void {
    const calls = this.#channels.get(socket)
    if (calls !== undefined) this.#channels.set(socket, calls + difference)
  }

  #endIfIdle(socket: Duplex): void {
    if (this.#channels.get(socket) === 0) end(socket)
  }
}

/** Parses a line of JSON as a call, and throws if it has no id. The call's content is validated later, by its handler. */
function callOf(line: string): RpcRequest<unknown> {
  const call: RpcRequest<unknown> | null = JSON.parse(line)
  if (!Number.isSafeInteger(call?.id)) throw new Error('a call without an id')
  return call as RpcRequest<unknown>
}

function refuse(socket: Duplex, status: string): void {
  socket.resume()
  end(socket, `HTTP/1.1 ${status}\r\nconnection: close\r\ncontent-length: 0\r\n\r\n`)
}

/** Closes the connection after the last bytes, without waiting for the caller to close its side. */
function end(socket: Duplex, lastBytes = ''): void {
  socket.end(lastBytes, () => socket.destroy())
}
