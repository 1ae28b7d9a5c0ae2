import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'

/**
 * Stands between a browser and the shop, which it shows below `/shop/`. It can drop what the shop answers: the shop has then done
 * what it was asked, and nobody hears of it.
 */
export class LossyProxy {
  /** What is lost: changes on their way to the shop, the answers to changes, or every answer. */
  dropMode: 'nothing' | 'changes' | 'answers to changes' | 'everything' = 'nothing'
  /** Answers to anything but questions that were dropped. */
  droppedCount = 0

  readonly #server = createServer((asked, answer) => {
    const path = asked.url ?? ''
    if (!path.startsWith('/shop/')) {
      this.notFoundPaths.push(path)
      return void answer.writeHead(404).end()
    }

    const { method = 'GET', headers } = asked
    if (this.dropMode === 'changes' && method !== 'GET') {
      this.droppedCount++
      return void asked.socket.destroy()
    }

    const onward = request(this.#shop + path.slice('/shop'.length), { method, headers }, from => {
      if (this.dropMode === 'everything' || (this.dropMode === 'answers to changes' && method !== 'GET')) {
        if (method !== 'GET') this.droppedCount++
        from.resume()
        return void asked.socket.destroy()
      }

      answer.writeHead(from.statusCode ?? 502, from.headers)
      from.pipe(answer)
    })

    onward.on('error', () => answer.destroy())
    answer.on('close', () => onward.destroy())
    asked.pipe(onward)
  })

  readonly #shop: string
  /** What was asked for beside the shop. */
  readonly notFoundPaths: string[] = []

  constructor(shop: string) {
    this.#shop = shop
  }

  /** Returns the address of the shop's page. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/shop/`
  }

  close(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }
}
