import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Test } from 'tap'
import { repoRoot } from './exec.ts'

/** The built clone under test. `TESTED_CLONE` names another one, to see that a test fails on an older release. */
export const repoUnderTest = process.env.TESTED_CLONE ?? repoRoot

/** Copies a built clone without its dependencies, so that a test can change and build it. */
export function copyBuiltRepo(from: string, to: string): void {
  const isOurs = (path: string) => !/\/(?:\.git|\.bazaar|data|infra)$/.test(path) && path !== join(from, 'node_modules')
  cpSync(from, to, { recursive: true, filter: isOurs, verbatimSymlinks: true, preserveTimestamps: true })
  symlinkSync(join(from, 'node_modules'), join(to, 'node_modules'))
  mkdirSync(join(to, '.bazaar'))
  cpSync(join(from, 'pnpm-lock.yaml'), join(to, '.bazaar/installed'))
  writeFileSync(join(to, '.bazaar/built'), '')
}

/** The words before a command that runs as the user `nobody`. */
export const runAsNobodyPrefix = ['setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups'] as const

interface ExecResult {
  status: number
  stdout: string
  stderr: string
}

/** A shop in a folder of its own, which a test looks after with the commands that an operator types. */
export class TestShop {
  readonly directory = mkdtempSync(join(tmpdir(), 'bz-'))
  dataDirectory = join(this.directory, 'data')
  repoDirectory = repoUnderTest
  environment: Record<string, string> = { BAZAAR_PORT: '0' }
  /** The words before each command, such as `asNobody`. */
  commandPrefix: readonly string[] = []
  url = ''

  constructor(t: Test) {
    t.teardown(async () => {
      await this.run('down')
      rmSync(this.directory, { recursive: true })
    })
  }

  get adminToken(): string {
    return readFileSync(join(this.dataDirectory, 'admin-token'), 'latin1').trim()
  }

  run(...words: string[]): Promise<ExecResult> {
    const [program = '', ...rest] = [...this.commandPrefix, join(this.repoDirectory, 'bin/bazaar'), ...words]
    return this.exec(program, ...rest)
  }

  exec(path: string, ...words: string[]): Promise<ExecResult> {
    const env = {
      ...process.env,
      NODE_OPTIONS: '',
      ADMIN_TOKEN: '',
      BAZAAR_DATA: this.dataDirectory,
      ...this.environment,
    }
    return new Promise(resolve => {
      execFile(path, words, { cwd: this.directory, env, maxBuffer: 2 ** 28 }, (error, stdout, stderr) => {
        resolve({ status: error === null ? 0 : Number(error.code), stdout, stderr })
      })
    })
  }

  /** Runs a command that must succeed, and returns all that it has printed. */
  async runOrThrow(...words: string[]): Promise<string> {
    const { status, stdout, stderr } = await this.run(...words)
    if (status !== 0) throw new Error(`bazaar ${words.join(' ')} ended with ${status}: ${stdout}${stderr}`)
    return stdout + stderr
  }

  /** Runs the first block of commands after `words` in a document, with the replacements made in its text. */
  async runDocCommands(document: string, words: string, replacements: Record<string, string> = {}): Promise<string> {
    const text = readFileSync(join(this.repoDirectory, document), 'utf8')
    const after = text.includes(words) ? text.slice(text.indexOf(words)) : ''
    let script = /^[^#]*?```sh\n(.*?)```/s.exec(after)?.[1]
    if (script === undefined) throw new Error(`${document} has no commands after "${words}"`)

    const all = { './bin/bazaar': join(this.repoDirectory, 'bin/bazaar'), ...replacements }
    for (const [old, text] of Object.entries(all)) script = script.replaceAll(old, text)
    const [program = '', ...rest] = [...this.commandPrefix, 'sh', '-ec', script]
    const { status, stdout, stderr } = await this.exec(program, ...rest)
    if (status !== 0) throw new Error(`the commands after "${words}" ended with ${status}: ${stdout}${stderr}`)

    this.url = Array.from(stdout.matchAll(/^ready (\S+)$/gm)).at(-1)?.[1] ?? this.url
    return stdout + stderr
  }

  async up(...words: string[]): Promise<void> {
    this.url = /^ready (\S+)$/m.exec(await this.runOrThrow('up', '-d', ...words))?.[1] ?? ''
  }

  /** Sends a request with the owner's token, unless `headers` has another `authorization`. */
  async request(method: string, path: string, body?: unknown, headers: Record<string, string> = {}) {
    const all = { authorization: `Bearer ${this.adminToken}`, ...headers }
    const response = await fetch(this.url + path, { method, headers: all, body: JSON.stringify(body) })
    const text = await response.text()
    const isJSON = response.headers.get('content-type')?.includes('json')

    return { status: response.status, text, ...(isJSON && JSON.parse(text)) }
  }

  readLog(name: string): string {
    return readFileSync(join(this.dataDirectory, `logs/${name}.log`), 'utf8')
  }
}
