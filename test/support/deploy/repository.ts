import { cpSync, globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { repoRoot, run } from '../exec.ts'

const author = ['-c', 'user.name=Test', '-c', 'user.email=test@localhost', '-c', 'commit.gpgsign=false']

/** A clone for a machine to clone from, of this checkout as it is: what is not committed yet counts as well. */
export class TestRepository {
  readonly directory: string

  constructor(folder: string) {
    this.directory = folder
  }

  async create(): Promise<void> {
    await run('git', ['clone', '--quiet', '--no-checkout', repoRoot, this.directory])
    const here = ['--git-dir', join(this.directory, '.git'), '--work-tree', repoRoot]
    await run('git', [...here, 'add', '--all'], { cwd: repoRoot })
    await run('git', [...here, ...author, 'commit', '--quiet', '--allow-empty', '--message', 'test: this checkout'])
    await this.#git('reset', '--quiet', '--hard')
  }

  /** The commit it is at, in full. */
  async head(): Promise<string> {
    return (await this.#git('rev-parse', 'HEAD')).trim()
  }

  /** Adds what the compiler has made in this checkout to the next commit. A machine then compiles only what has changed. */
  async addBuildOutput(): Promise<void> {
    const compiled = globSync('{apps,packages,examples}/*/dist', { cwd: repoRoot })
    const filter = (path: string) => !/\/dist\/(public$|bundle\.js|rapidoc)/.test(path)
    for (const path of compiled) cpSync(join(repoRoot, path), join(this.directory, path), { recursive: true, filter })
    await this.#git('add', '--force', ...compiled)
  }

  /** Commits the file with this at its end and returns the new commit. */
  async appendAndCommit(path: string, text: string): Promise<string> {
    const file = join(this.directory, path)
    writeFileSync(file, readFileSync(file, 'utf8') + text)
    await this.#git(...author, 'commit', '--quiet', '--all', '--message', `test: change ${path}`)
    return this.head()
  }

  #git(...words: string[]): Promise<string> {
    return run('git', ['-C', this.directory, ...words])
  }
}
