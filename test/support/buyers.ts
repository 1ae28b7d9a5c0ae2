import { setTimeout as sleep } from 'node:timers/promises'

/** A client's rest after each order. Without it, the clients would take all processor time from the tests beside them. */
const restMs = process.env.BAZAAR_SOAK === '1' ? 0 : 40

/** Buys one unit with a request that is sent once, and returns the order's number. Throws what the shop answered instead. */
export async function buyOneUnit(url: string): Promise<number> {
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(`${url}/orders`, { method: 'POST', headers, body: '{"name":"Tux","quantity":1}' })
  const answer = (await response.json()) as { data?: { number: number } }
  if (answer.data === undefined) throw new Error(JSON.stringify(answer))

  return answer.data.number
}

/** So many clients that buy until `stop`, which tells what failed. */
export function startBuyers(url: string, count: number) {
  const numbers: number[] = []
  const failures: string[] = []
  let isOver = false

  const client = async (): Promise<void> => {
    while (!isOver) {
      await buyOneUnit(url).then(
        number => numbers.push(number),
        error => failures.push(`${error} ${error.cause ?? ''}`),
      )
      await sleep(restMs)
    }
  }

  const all = Promise.all(Array.from({ length: count }, client))

  const stop = async (): Promise<string[]> => {
    isOver = true
    await all
    return failures
  }

  return { numbers, stop }
}
