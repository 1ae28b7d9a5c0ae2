import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CommandLineError } from './command.ts'

/** This file and the bundles that include it, such as `packages/cli/bundle/main.js`, are three folders below the root. */
const pathToRoot = '../../..'

/** The root of the checkout or installed package. */
export const projectRoot = fileURLToPath(new URL(pathToRoot, import.meta.url))

/** True in a Git checkout, which includes sources and tests. False in the installed package. */
export const isSourceCheckout = existsSync(join(projectRoot, 'pnpm-lock.yaml'))

/** The built CLI, at the path that every release has. A systemd unit names it, and outlives upgrades and rollbacks. */
export const cliEntryPoint = join(projectRoot, 'packages/cli', isSourceCheckout ? 'dist' : 'bundle', 'main.js')

export function resolveLabModule(module: string): string {
  return join(projectRoot, 'packages/lab', isSourceCheckout ? `src/${module}.ts` : `bundle/${module}.js`)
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
