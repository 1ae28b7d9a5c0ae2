import { type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { exitCodes } from './command.ts'

/** Runs a program in the foreground and returns its exit code. */
export async function runProgram(
  program: string,
  args: readonly string[],
  options: SpawnOptions = {},
): Promise<number> {
  // Ignore Ctrl-C here. The child process receives it too and decides what to do.
  const ignore = () => {}
  process.on('SIGINT', ignore)
  try {
    const [exitCode] = await once(spawn(program, args, { stdio: 'inherit', ...options }), 'exit')
    return exitCode ?? exitCodes.failed
  } finally {
    process.off('SIGINT', ignore)
  }
}
