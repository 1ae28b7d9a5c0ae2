import dns from 'node:dns'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Test } from 'tap'
import { HttpConnection, type HttpResponse } from '../src/workload/http-connection.ts'

/** Resolves every host name to this machine, once `onLookup` calls back. */
export function mockDns(t: Test, onLookup: (onFound: () => void) => void): void {
  const lookup = (_name: string, _options: object, onFound: (...result: unknown[]) => void) =>
    onLookup(() => onFound(null, [{ address: '127.0.0.1', family: 4 }]))
  t.intercept(dns, 'lookup', { value: lookup })
}

export async function serve(t: Test, handler: RequestListener): Promise<string> {
  const server = createServer(handler).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })

  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

export function openConnection(t: Test, url: string, timeoutMs?: number, maxResponseBytes?: number): HttpConnection {
  const connection = new HttpConnection(url, timeoutMs, maxResponseBytes)
  t.teardown(() => connection.close())
  return connection
}

export const send = (connection: HttpConnection, path: string): Promise<HttpResponse | Error> =>
  connection.send({ method: 'GET', path }).catch(error => error)
