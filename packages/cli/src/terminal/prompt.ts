import { createInterface } from 'node:readline/promises'

/** Asks the person at the terminal. Returns null if there is no terminal, for example in a script. */
export async function promptUser(question: string): Promise<string | null> {
  if (!process.stdin.isTTY) return null
  const terminal = createInterface({ input: process.stdin, output: process.stdout })
  const answer = await terminal.question(question).finally(() => terminal.close())
  return answer.trim()
}
