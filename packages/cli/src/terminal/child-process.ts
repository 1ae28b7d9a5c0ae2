import { type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { exitCodes } from './command.ts'

export async function runProgram(
  program: string,
  words: readonly string[],
  options: SpawnOptions = {},
): Promise<number> {
  // This process ignores Ctrl-C, because the program gets Ctrl-C too and decides what to do.
  const ignore = () => {}
  process.on('SIGINT', ignore)
  try {
    const [status] = await once(spawn(program, words, { stdio: 'inherit', ...options }), 'exit')
    return status ?? exitCodes.failed
  } finally {
    process.off('SIGINT', ignore)
  }
}
