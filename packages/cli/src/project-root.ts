import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CommandLineError } from './terminal/command.ts'

/** The root folder of the project or the installed package. The same relative path works from the source and from the build. */
export const projectRoot = fileURLToPath(new URL('../../..', import.meta.url))

/** True in a git clone of the project, which has sources and tests. False in the installed package. */
export const isSourceCheckout = existsSync(join(projectRoot, 'pnpm-lock.yaml'))

export function resolveLabModule(module: string): string {
  return join(projectRoot, 'packages/lab', isSourceCheckout ? 'dist' : 'bundle', `${module}.js`)
}

export function requireSourceCheckout(command: string): void {
  if (!isSourceCheckout) {
    throw new CommandLineError(
      `${command} works on the project's sources, which the package lacks: run it in a clone, as ./bin/bazaar ${command}`,
    )
  }
}
