import { execFileSync } from 'node:child_process'

const publicRegistry = 'https://registry.npmjs.org'

export type GitCheckout = ReturnType<typeof readGitCheckout>

/** Reads the commit and the repository URL from git, and the package registry's URL from npm. */
export function readGitCheckout() {
  const origin = tryRun('git', 'remote', 'get-url', 'origin')
  const repository = origin === null ? null : toPublicRepositoryUrl(origin)
  const isSshOrigin = origin !== null && /^(ssh:|[^/]+@)/.test(origin)
  const registry = process.env.npm_config_registry ?? tryRun('npm', 'config', 'get', 'registry') ?? ''

  return {
    /** The HTTPS URL of the git remote `origin`. Null if there is no such remote, or it is a local directory. */
    repository,
    /** The address to clone from with a key. An SSH remote stays as it is, because a deploy key needs SSH. */
    privateRepository: isSshOrigin ? origin : repository,
    commit: resolveCommit('HEAD'),
    registry: registry.replace(/\/$/, ''),
  }
}

/**
 * Returns a warning if the instance would get a registry only because this computer uses it, and null otherwise.
 *
 * @param chosen the `registry` option, from the user or from the stack's last deployment
 */
export function describeOtherRegistry(chosen: unknown, { registry }: GitCheckout): string | null {
  if (chosen || registry === publicRegistry) return null

  return (
    `warning: the instance will install packages from ${registry}, as your npm configuration says. If that needs ` +
    `your network or a token, pass --registry ${publicRegistry} (cdk: -c registry=${publicRegistry})`
  )
}

/** Returns the full commit id for a branch, tag or abbreviated id. Null if this checkout has no such commit. */
export function resolveCommit(name: string): string | null {
  return tryRun('git', 'rev-parse', '--verify', '--quiet', `${name}^{commit}`)
}

/** Lists the paths in a directory of a commit, one per line. Null if this checkout has no such commit. */
export function listCommitFiles(commit: string, directory: string): string | null {
  return tryRun('git', 'ls-tree', '--full-tree', '--name-only', commit, directory)
}

/** Converts a git remote to an HTTPS URL without credentials, which needs no SSH key. Null for a local directory. */
export function toPublicRepositoryUrl(origin: string): string | null {
  const sshMatch = /^(?:ssh:\/\/)?git@([^:/]+)[:/](.+)$/.exec(origin)
  if (sshMatch !== null) return `https://${sshMatch[1]}/${sshMatch[2]}`

  const httpMatch = /^https?:\/\/(?:[^@/]*@)?(.+)$/.exec(origin)
  return httpMatch === null ? null : `https://${httpMatch[1]}`
}

/** Returns the program's output, or null if it fails. */
function tryRun(program: string, ...args: string[]): string | null {
  try {
    return execFileSync(program, args, { cwd: import.meta.dirname, encoding: 'utf8', stdio: 'pipe' }).trim()
  } catch {
    return null
  }
}
