import { execFileSync } from 'node:child_process'

export type GitCheckout = ReturnType<typeof readGitCheckout>

/** Reads the commit and the repository's address from git, and the address of the package registry from npm. */
export function readGitCheckout() {
  const origin = answerOf('git', 'remote', 'get-url', 'origin')
  const repository = origin === null ? null : toPublicRepositoryUrl(origin)
  return {
    /** The https URL of the git remote `origin`. Null if there is no such remote, or it is a local folder. */
    repository,
    privateRepository: origin !== null && /^(ssh:|[^/]+@)/.test(origin) ? origin : repository,
    commit: resolveCommit('HEAD'),
    registry: (process.env.npm_config_registry ?? answerOf('npm', 'config', 'get', 'registry') ?? '').replace(
      /\/$/,
      '',
    ),
  }
}

/** The full id of a commit. `name` may be a branch, a tag or a part of the id. Null if this checkout has no such commit. */
export function resolveCommit(name: string): string | null {
  return answerOf('git', 'rev-parse', '--verify', '--quiet', `${name}^{commit}`)
}

/** Converts a git remote to an https URL without credentials, so that the machine needs no ssh key. Null for a local folder. */
export function toPublicRepositoryUrl(origin: string): string | null {
  const ssh = /^(?:ssh:\/\/)?git@([^:/]+)[:/](.+)$/.exec(origin)
  if (ssh !== null) return `https://${ssh[1]}/${ssh[2]}`
  const web = /^https?:\/\/(?:[^@/]*@)?(.+)$/.exec(origin)
  return web === null ? null : `https://${web[1]}`
}

function answerOf(program: string, ...words: string[]): string | null {
  try {
    return execFileSync(program, words, { cwd: import.meta.dirname, encoding: 'utf8', stdio: 'pipe' }).trim()
  } catch {
    return null
  }
}
