import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { missingRepositoryMessage } from '../settings.ts'
import type { DeployedInstance } from './aws-client.ts'
import { DeployError } from './error.ts'
import { fetchRemoteClusterStatus } from './shop-api.ts'

const fetchTimeoutMs = 120_000

/** The log format version that is assumed for old releases, which do not report one. */
const firstFormat = 1

export interface GitRepository {
  url: string
  /** The deploy key or token for a private repository; null for a public one. */
  key: string | null
}

export async function checkCommit(repository: GitRepository, commit: string): Promise<string> {
  if (repository.url === '') throw new DeployError(missingRepositoryMessage)
  await formatOfCommit(repository, commit)
  return `${commit.slice(0, 12)} is in ${repository.url}`
}

/** Fetches a commit, as the deployed machine would, and returns the newest version of the order log's format that it reads. */
async function formatOfCommit(repository: GitRepository, commit: string): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'bazaar-fetch-'))
  try {
    const env = { ...withoutKeys(folder), ...withKey(repository, join(folder, 'key')) }
    const options = { timeout: fetchTimeoutMs, cwd: folder, env }
    const git = async (...words: string[]) => (await promisify(execFile)('git', words, options)).stdout
    await git('init', '--quiet', '--bare')
    await git('fetch', '--quiet', '--depth', '1', repository.url, commit).catch(error => {
      const said = ((error as { stderr?: string }).stderr || (error as Error).message).trim()
      const advice =
        repository.key === null
          ? 'without a key; is it pushed, and public? A private repository needs --repository-key.'
          : 'with the key; is it pushed, and may the key read there?'
      throw new DeployError(`commit ${commit} cannot be fetched from ${repository.url} ${advice} git: ${said}`)
    })

    const source = await git('show', 'FETCH_HEAD:packages/client/src/log-entry.ts').catch(() => '')
    return Number(/^export const newestFormat = (\d+)$/m.exec(source)?.[1] ?? firstFormat)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Writes the repository's deploy key or token to `file`, and returns the environment variables that make git use it. */
function withKey({ url, key }: GitRepository, file: string): NodeJS.ProcessEnv {
  if (key === null) return {}

  const isForSsh = key.includes('PRIVATE KEY')
  if (isForSsh === /^https?:/.test(url)) {
    const needed = isForSsh ? 'an ssh address such as git@host:name.git' : 'an https address'
    const kind = isForSsh ? 'deploy key' : 'token'
    throw new DeployError(`the key does not fit ${url}: a ${kind} needs ${needed}; say it with --repository`)
  }

  const [, user = 'x-access-token', password] = /^(?:([^:]*):)?(.*)/s.exec(key) ?? []
  writeFileSync(file, isForSsh ? `${key.trim()}\n` : `username=${user}\npassword=${password}\n`, { mode: 0o600 })
  const anyHost = '-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR'
  return {
    GIT_SSH_COMMAND: `ssh -F /dev/null -i '${file}' -o IdentitiesOnly=yes -o BatchMode=yes ${anyHost}`,
    GIT_CONFIG_COUNT: '1',
    GIT_CONFIG_KEY_0: 'credential.helper',
    GIT_CONFIG_VALUE_0: `!cat '${file}' #`,
  }
}

/**
 * Returns an environment in which git has none of this user's credentials or settings, like git on the deployed machine. `home`
 * replaces the home folder, and must have no `.gitconfig` or `.netrc`.
 */
function withoutKeys(home: string): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(([name]) => !/^(GIT_(?!SSL_|EXEC_PATH$)|XDG_CONFIG_HOME$)/.test(name))
  const nobodyToAsk = { GIT_TERMINAL_PROMPT: '0', GIT_ASKPASS: '' }
  return { ...Object.fromEntries(kept), HOME: home, GIT_CONFIG_NOSYSTEM: '1', ...nobodyToAsk }
}

/** Throws if the commit to deploy is too old to read the file format of the shop's existing order log. */
export async function checkLogFormat(repository: GitRepository, commit: string, machine: DeployedInstance) {
  const { replicas } = await fetchRemoteClusterStatus(machine.httpUrl)
  const formats = replicas.filter(({ role }) => role !== 'down').map(({ format = firstFormat }) => format)
  const found = formats.length === 0 ? null : Math.max(...formats)
  const format = found ?? (await formatOfCommit(repository, machine.commit).catch(() => null))
  if (format === null) return 'unknown, as the shop does not answer and its commit is nowhere to be found'

  const readable = format === firstFormat ? firstFormat : await formatOfCommit(repository, commit)
  if (readable >= format) return `${format}, which the commit reads`

  const has = found === null ? 'does not answer, and its log may have' : 'has a log in'
  throw new DeployError(
    `the shop ${has} format ${format}, and commit ${commit} reads no newer one than ${readable}: choose a newer commit`,
  )
}
