import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CommandLineError } from './terminal/command.ts'

/** The root folder of the project or the installed package. The same relative path works from the source and from the build. */
export const root = fileURLToPath(new URL('../../..', import.meta.url))

/** True in a git clone of the project, which has sources and tests. False in the installed package. */
export const isClone = existsSync(join(root, 'pnpm-lock.yaml'))

export function laboratoryFile(module: string): string {
  return join(root, 'packages/lab', isClone ? 'dist' : 'bundle', `${module}.js`)
}

export function requireClone(command: string): void {
  if (!isClone) {
    throw new CommandLineError(
      `${command} works on the project's sources, which the package lacks: run it in a clone, as ./bin/bazaar ${command}`,
    )
  }
}
