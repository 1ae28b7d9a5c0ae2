import { createInterface } from 'node:readline/promises'

/** Prompts for a line of input. Returns null if stdin isn't a terminal, as in a script. */
export async function promptUser(question: string): Promise<string | null> {
  if (!process.stdin.isTTY) return null

  const terminal = createInterface({ input: process.stdin, output: process.stdout })
  const answer = await terminal.question(question).finally(() => terminal.close())
  return answer.trim()
}
