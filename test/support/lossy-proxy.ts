import { once } from 'node:events'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

/**
 * A reverse proxy that serves the shop under `/shop/` and can lose requests or responses. When it drops a response, the
 * shop has processed the request, but the client never finds out.
 */
export class LossyProxy {
  /** What to drop: write requests before they reach the shop, the responses to write requests, or all responses. */
  dropMode: 'nothing' | 'changes' | 'answers to changes' | 'everything' = 'nothing'
  /** How many write requests, or responses to them, were dropped. */
  droppedCount = 0
  /** The requested paths that were outside `/shop/`. */
  readonly notFoundPaths: string[] = []

  readonly #shopUrl: string
  readonly #server = createServer((incoming, response) => this.#forward(incoming, response))

  constructor(shopUrl: string) {
    this.#shopUrl = shopUrl
  }

  /** Starts the proxy and returns the shop's URL behind it, with a trailing slash. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/shop/`
  }

  close(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }

  #forward(incoming: IncomingMessage, response: ServerResponse): void {
    const { url: path = '', method = 'GET', headers } = incoming
    if (!path.startsWith('/shop/')) {
      this.notFoundPaths.push(path)
      response.writeHead(404).end()
      return
    }

    const isWrite = method !== 'GET'
    if (this.dropMode === 'changes' && isWrite) {
      this.droppedCount++
      incoming.socket.destroy()
      return
    }

    const upstreamUrl = this.#shopUrl + path.slice('/shop'.length)
    const upstreamRequest = request(upstreamUrl, { method, headers }, upstreamResponse => {
      if (this.dropMode === 'everything' || (this.dropMode === 'answers to changes' && isWrite)) {
        if (isWrite) this.droppedCount++
        upstreamResponse.resume()
        incoming.socket.destroy()
        return
      }

      response.writeHead(upstreamResponse.statusCode ?? 502, upstreamResponse.headers)
      upstreamResponse.pipe(response)
    })

    upstreamRequest.on('error', () => response.destroy())
    response.on('close', () => upstreamRequest.destroy())
    incoming.pipe(upstreamRequest)
  }
}
