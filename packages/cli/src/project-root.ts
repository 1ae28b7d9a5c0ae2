import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CommandLineError } from './terminal/command.ts'

/** The root of the checkout or installed package. The same relative path works from the source and from the build. */
export const projectRoot = fileURLToPath(new URL('../../..', import.meta.url))

/** True in a Git checkout, which includes sources and tests. False in the installed package. */
export const isSourceCheckout = existsSync(join(projectRoot, 'pnpm-lock.yaml'))

export function resolveLabModule(module: string): string {
  return join(projectRoot, 'packages/lab', isSourceCheckout ? 'dist' : 'bundle', `${module}.js`)
}

export function requireSourceCheckout(command: string): void {
  if (!isSourceCheckout) {
    throw new CommandLineError(
      `${command} needs the source code, which the npm package doesn't include; clone the repository and run: ./bin/bazaar ${command}`,
    )
  }
}

/** Returns a guide's absolute path, because the user of an installed package doesn't know where its docs are. */
export function locateGuide(path: `docs/${string}.md`): string {
  return join(projectRoot, path)
}
