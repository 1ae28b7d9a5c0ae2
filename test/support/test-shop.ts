import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { repoRoot } from './exec.ts'
import { getStripeUrl } from './stripe-url.ts'
import { createTempDirectory } from './temp-directory.ts'

/** The built clone under test. Set `TESTED_CLONE` to another clone to check that a test fails on an older release. */
export const repoUnderTest = process.env.TESTED_CLONE ?? repoRoot

/** Copies a built clone and links to its dependencies, so that a test can edit and rebuild the copy. */
export function copyBuiltRepo(from: string, to: string): void {
  const shouldCopy = (path: string) =>
    !/\/(?:\.git|\.bazaar|data|infra)$/.test(path) && path !== join(from, 'node_modules')
  cpSync(from, to, { recursive: true, filter: shouldCopy, verbatimSymlinks: true, preserveTimestamps: true })
  symlinkSync(join(from, 'node_modules'), join(to, 'node_modules'))

  // These markers tell bin/bazaar that the copy is already installed and built.
  mkdirSync(join(to, '.bazaar'))
  cpSync(join(from, 'pnpm-lock.yaml'), join(to, '.bazaar/installed'))
  writeFileSync(join(to, '.bazaar/built'), '')
}

/** The command prefix that runs a program as the user `nobody`. */
export const runAsNobodyPrefix = ['setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups'] as const

interface ExecResult {
  status: number
  stdout: string
  stderr: string
}

/** A shop in its own temporary directory, managed with the same commands that an operator would type. */
export class TestShop {
  readonly directory = createTempDirectory()
  dataDirectory = join(this.directory, 'data')
  repoDirectory = repoUnderTest
  environment: Record<string, string> = { BAZAAR_PORT: '0' }
  /** Goes in front of every command, for example `runAsNobodyPrefix`. */
  commandPrefix: readonly string[] = []
  url = ''

  constructor(t: Test) {
    t.teardown(() => this.run('down'))
  }

  get adminToken(): string {
    return readFileSync(join(this.dataDirectory, 'admin-token'), 'latin1').trim()
  }

  /** Runs `bazaar` with the given arguments, and resolves even if it fails. */
  run(...args: string[]): Promise<ExecResult> {
    return this.#execWithPrefix(join(this.repoDirectory, 'bin/bazaar'), ...args)
  }

  /** Runs any program in the shop's directory and environment, without the command prefix. */
  exec(path: string, ...args: string[]): Promise<ExecResult> {
    const env = {
      ...process.env,
      NODE_OPTIONS: '',
      ADMIN_TOKEN: '',
      BAZAAR_DATA: this.dataDirectory,
      BAZAAR_STRIPE_URL: getStripeUrl(),
      ...this.environment,
    }

    return new Promise(resolve => {
      execFile(path, args, { cwd: this.directory, env, maxBuffer: 2 ** 28 }, (error, stdout, stderr) => {
        resolve({ status: error === null ? 0 : Number(error.code), stdout, stderr })
      })
    })
  }

  /** Runs a `bazaar` command that must succeed, and returns its stdout followed by its stderr. */
  async runOrThrow(...args: string[]): Promise<string> {
    const { status, stdout, stderr } = await this.run(...args)
    if (status !== 0) throw new Error(`bazaar ${args.join(' ')} exited with status ${status}: ${stdout}${stderr}`)
    return stdout + stderr
  }

  /** Runs the first shell block that follows `marker` in a document, after applying `replacements` to its text. */
  async runDocCommands(document: string, marker: string, replacements: Record<string, string> = {}): Promise<string> {
    const markdown = readFileSync(join(this.repoDirectory, document), 'utf8')
    let script = findShellBlock(markdown, marker)
    if (script === undefined) throw new Error(`${document} has no commands after "${marker}"`)

    const allReplacements = { './bin/bazaar': join(this.repoDirectory, 'bin/bazaar'), ...replacements }
    for (const [from, to] of Object.entries(allReplacements)) script = script.replaceAll(from, to)

    const { status, stdout, stderr } = await this.#execWithPrefix('sh', '-ec', script)
    if (status !== 0) throw new Error(`the commands after "${marker}" exited with status ${status}: ${stdout}${stderr}`)

    // If the commands restarted the shop, it now listens on another port.
    this.url = findReadyURL(stdout) ?? this.url
    return stdout + stderr
  }

  /** Starts the shop in the background and sets `url`. */
  async up(...args: string[]): Promise<void> {
    const output = await this.runOrThrow('up', '-d', ...args)
    this.url = findReadyURL(output) ?? ''
  }

  /**
   * Sends a request with the owner's token, unless `headers` overrides `authorization`. Returns the status and the text
   * of the response, along with the members of its body if that is JSON.
   */
  async request(method: string, path: string, body?: unknown, headers: Record<string, string> = {}) {
    const response = await fetch(this.url + path, {
      method,
      headers: { authorization: `Bearer ${this.adminToken}`, ...headers },
      body: JSON.stringify(body),
    })
    const text = await response.text()
    const isJSON = response.headers.get('content-type')?.includes('json')

    return { status: response.status, text, ...(isJSON && JSON.parse(text)) }
  }

  readLog(name: string): string {
    return readFileSync(join(this.dataDirectory, `logs/${name}.log`), 'utf8')
  }

  #execWithPrefix(...command: string[]): Promise<ExecResult> {
    const [program = '', ...args] = [...this.commandPrefix, ...command]
    return this.exec(program, ...args)
  }
}

/** Returns the first `sh` code block between `marker` and the next heading. */
function findShellBlock(markdown: string, marker: string): string | undefined {
  const markerIndex = markdown.indexOf(marker)
  if (markerIndex === -1) return undefined

  const [section = ''] = markdown.slice(markerIndex).split(/^#{2,} /m)
  return /```sh\n(.*?)```/s.exec(section)?.[1]
}

/** Returns the URL from the last "ready" line that `bazaar up` printed. */
function findReadyURL(output: string): string | undefined {
  const readyLines = Array.from(output.matchAll(/^ready (\S+)$/gm))
  return readyLines.at(-1)?.[1]
}
