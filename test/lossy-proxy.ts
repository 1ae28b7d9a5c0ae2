import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'

/**
 * Stands between a browser and the shop, which it shows below `/shop/`. It can drop what the shop answers: the shop has then done
 * what it was asked, and nobody hears of it.
 */
export class LossyProxy {
  /** What is lost: changes on their way to the shop, the answers to changes, or every answer. */
  drops: 'nothing' | 'changes' | 'answers to changes' | 'everything' = 'nothing'
  /** Answers to anything but questions that were dropped. */
  dropped = 0

  readonly #server = createServer((asked, answer) => {
    const path = asked.url ?? ''
    if (!path.startsWith('/shop/')) {
      this.missing.push(path)
      return void answer.writeHead(404).end()
    }

    const { method = 'GET', headers } = asked
    if (this.drops === 'changes' && method !== 'GET') {
      this.dropped++
      return void asked.socket.destroy()
    }

    const onward = request(this.#shop + path.slice('/shop'.length), { method, headers }, from => {
      if (this.drops === 'everything' || (this.drops === 'answers to changes' && method !== 'GET')) {
        if (method !== 'GET') this.dropped++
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
  readonly missing: string[] = []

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
