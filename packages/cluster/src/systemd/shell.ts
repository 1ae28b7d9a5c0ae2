import { join } from 'node:path'
import { shellQuote } from '@bazaar/contract'
import { readDeployedUnits } from './unit-files.ts'

const invokedAs = process.env.BAZAAR_CALLED ?? 'bazaar'

/**
 * What users should type to run this program, for hints in messages. In an npm or pnpm project, that takes `npx`.
 * pnpm's wrapper in `.bin` runs the launcher by a path that continues with `..`.
 */
export const bazaarCommand = /node_modules\/\.bin\/(\.\.\/.+\/)?bazaar$/.test(invokedAs)
  ? 'npx --no -- bazaar'
  : shellQuote(invokedAs)

/** Builds a command line with `--data` for the user to copy, such as `bazaar up --data ./data`. */
export function formatShopCommand(dataDir: string, command: string): string {
  const prefix = readDeployedUnits(dataDir) === null ? '' : 'sudo '
  return `${prefix}${bazaarCommand} ${command} --data ${shellQuote(dataDir)}`
}

/** Names each file, because the user's shell may not list the data directory, and so can't expand a wildcard there. */
export function formatMoveAsideCommand(dataDir: string, names: readonly string[]): string {
  const paths = names.map(name => shellQuote(join(dataDir, name)))
  return `sudo mv ${paths.join(' ')} "$(sudo mktemp -d /root/replaced-XXXX)"`
}
