import { setTimeout as sleep } from 'node:timers/promises'
import { isSoak } from './soak.ts'

/** The pause after each order. Without it, the buyers would starve the tests that run in parallel of CPU time. */
const pauseMs = isSoak ? 0 : 40

/** Buys one unit without retrying and returns the order number. If the shop rejects the order, throws the response. */
export async function buyOneUnit(url: string, key?: string): Promise<number> {
  const headers = { 'content-type': 'application/json', ...(key && { 'idempotency-key': key }) }
  const response = await fetch(`${url}/orders`, { method: 'POST', headers, body: '{"name":"Tux","quantity":1}' })
  const result = (await response.json()) as { data?: { number: number } }
  if (result.data === undefined) throw new Error(JSON.stringify(result))

  return result.data.number
}

/** Starts `count` clients that keep buying until `stop` is called. `stop` returns the errors they ran into. */
export function startBuyers(url: string, count: number) {
  const numbers: number[] = []
  const failures: string[] = []
  let isStopped = false

  const runBuyer = async (): Promise<void> => {
    while (!isStopped) {
      await buyOneUnit(url).then(
        number => numbers.push(number),
        error => failures.push(`${error} ${error.cause ?? ''}`),
      )
      await sleep(pauseMs)
    }
  }

  const buyers = Promise.all(Array.from({ length: count }, runBuyer))

  const stop = async (): Promise<string[]> => {
    isStopped = true
    await buyers
    return failures
  }

  return { numbers, stop }
}
