import { createInterface } from 'node:readline'

/**
 * Prompts for a line of input. Returns null if stdin isn't a terminal, as in a script, and '' after Ctrl-D.
 * With `isHidden`, what the user types isn't shown.
 */
export async function promptUser(question: string, { isHidden = false } = {}): Promise<string | null> {
  if (!process.stdin.isTTY) return null

  // In terminal mode, only readline echoes the input, and it can't without an output.
  const output = isHidden ? { terminal: true } : { output: process.stdout }
  const terminal = createInterface({ input: process.stdin, ...output })
  if (isHidden) process.stdout.write(question)

  const answer = await new Promise<string | null>(resolve => {
    terminal.on('SIGINT', () => process.kill(process.pid, 'SIGINT'))
    terminal.on('close', () => resolve(null))
    terminal.question(question, resolve)
  })

  terminal.close()
  if (isHidden || answer === null) process.stdout.write('\n')
  return answer?.trim() ?? ''
}
