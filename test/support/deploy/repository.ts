import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { repoRoot, run } from '../exec.ts'

const commitConfig = ['-c', 'user.name=Test', '-c', 'user.email=test@localhost', '-c', 'commit.gpgsign=false']

/** A repository to deploy from: a clone of this checkout, with its uncommitted changes added as one more commit. */
export class TestRepository {
  readonly directory: string

  constructor(directory: string) {
    this.directory = directory
  }

  async create(): Promise<void> {
    await run('git', ['clone', '--quiet', '--no-checkout', repoRoot, this.directory])

    const checkoutArgs = ['--git-dir', join(this.directory, '.git'), '--work-tree', repoRoot]
    await run('git', [...checkoutArgs, 'add', '--all'], { cwd: repoRoot })
    await run('git', [
      ...checkoutArgs,
      ...commitConfig,
      'commit',
      '--quiet',
      '--allow-empty',
      '--message',
      'test: this checkout',
    ])

    await this.#git('reset', '--quiet', '--hard')
  }

  /** Returns the full id of the current commit. */
  async head(): Promise<string> {
    return (await this.#git('rev-parse', 'HEAD')).trim()
  }

  async checkOut(commit: string): Promise<void> {
    await this.#git('checkout', '--quiet', commit)
  }

  /** Appends text to a file, commits it, and returns the commit id. */
  async appendAndCommit(path: string, text: string): Promise<string> {
    const file = join(this.directory, path)
    writeFileSync(file, readFileSync(file, 'utf8') + text)
    await this.#git(...commitConfig, 'commit', '--quiet', '--all', '--message', `test: change ${path}`)
    return this.head()
  }

  /** Runs a function while nobody can fetch from the repository. */
  async whileUnreachable(scenario: () => Promise<void>): Promise<void> {
    const [path, hiddenPath] = [join(this.directory, '.git'), join(this.directory, '.hidden')]
    renameSync(path, hiddenPath)
    await scenario().finally(() => renameSync(hiddenPath, path))
  }

  #git(...args: string[]): Promise<string> {
    return run('git', ['-C', this.directory, ...args])
  }
}
