import { cpSync, existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { repoRoot, run } from './exec.ts'
import { createTempDirectory } from './temp-directory.ts'

interface UserClone {
  clone: string
  env: NodeJS.ProcessEnv
  /** Runs a command line in the clone, and returns all of its output. Rejects if it fails. */
  shell: (command: string) => Promise<string>
}

/**
 * If a command hangs, its test fails with the command's output, long before the file times out. The command's
 * processes keep running until the file ends and the reporter kills them.
 */
const commandTimeoutMs = 15 * 60_000

/** Copies this checkout into a new repository with nothing installed. Its files are staged, but not committed. */
export async function createUserClone(): Promise<UserClone> {
  const clone = createTempDirectory()

  // A user's environment has nothing from this checkout, or from the package manager that started the tests.
  const variables = Object.entries(process.env).filter(([name]) => !/^(_?TAP|npm_(?!config_registry))/.test(name))
  const env = {
    ...Object.fromEntries(variables),
    PATH: (process.env.PATH ?? '')
      .split(delimiter)
      .filter(path => !path.startsWith(repoRoot))
      .join(delimiter),
    TMPDIR: createTempDirectory(),
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  }
  const options = { cwd: clone, env, timeout: commandTimeoutMs }
  const shell = (command: string) => run('sh', ['-c', `(${command}) </dev/null 2>&1`], options)

  // Unlike `git clone`, this includes the changes that aren't committed yet.
  const files = await run('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], { cwd: repoRoot })
  for (const file of files.split('\0')) {
    if (file !== '' && existsSync(join(repoRoot, file))) cpSync(join(repoRoot, file), join(clone, file))
  }
  await shell('git init --quiet && git add --all')

  return { clone, env, shell }
}
