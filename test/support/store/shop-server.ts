import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { repoRoot } from '../exec.ts'
import { getStripeUrl } from '../stripe-url.ts'
import { createTempDirectory } from '../temp-directory.ts'

export const ownerToken = 'the-owner-token-that-all-servers-share'

/** Only there to end a hang, so it's long enough for a very busy machine. */
const requestTimeoutMs = 60_000

export interface ShopServerOptions {
  /** The options of `bazaar up`. */
  args?: readonly string[]
  environment?: Record<string, string>
  /** The checkout that the server runs. */
  repoDirectory?: string
  /** Where to create the server's temporary directory. */
  parentDirectory?: string
}

export interface ShopRequest {
  /** Sent as is if it's a buffer, and otherwise as JSON. */
  body?: unknown
  /** The owner's token by default. Null sends none. */
  token?: string | null
  idempotencyKey?: string
}

export interface ShopResponse {
  status: number
  bytes: Buffer
  // biome-ignore lint/suspicious/noExplicitAny: each route has its own data, which the tests check
  data?: any
  next?: number | null
  error?: { reason: string; message: string }
}

/** One server of a shop: `bazaar up` in the foreground, used only through its commands and its HTTP API. */
export class ShopServer {
  readonly directory: string
  readonly dataDirectory: string
  url = ''
  readonly #executable: string
  readonly #args: readonly string[]
  readonly #env: NodeJS.ProcessEnv
  #supervisor: ChildProcess | null = null

  constructor({ args = [], environment, repoDirectory = repoRoot, parentDirectory = tmpdir() }: ShopServerOptions) {
    this.directory = createTempDirectory({ parent: parentDirectory })
    this.dataDirectory = join(this.directory, 'data')
    this.#executable = join(repoDirectory, 'bin/bazaar')
    this.#args = args
    this.#env = {
      ...process.env,
      BAZAAR_STRIPE_URL: getStripeUrl(),
      NODE_OPTIONS: '',
      ADMIN_TOKEN: ownerToken,
      BAZAAR_DATA: this.dataDirectory,
      BAZAAR_PORT: '0',
      ...environment,
    }
  }

  /** The supervisor and all of its descendants. */
  get pids(): number[] {
    return this.#supervisor?.pid === undefined ? [] : listProcessTree(this.#supervisor.pid)
  }

  /** Resolves once the server listens, even if it's on standby or still waits for the other nodes. */
  async start(): Promise<void> {
    const supervisor = spawn(this.#executable, ['up', ...this.#args], { cwd: this.directory, env: this.#env })
    this.#supervisor = supervisor

    this.url = await new Promise((resolve, reject) => {
      let output = ''
      const collect = (text: string): void => {
        output += text
        const url = /^(?:ready|standby|waiting) (http\S+)\n/m.exec(output)?.[1]
        if (url !== undefined) resolve(url)
      }

      supervisor.stdout.setEncoding('utf8').on('data', collect)
      supervisor.stderr.setEncoding('utf8').on('data', collect)
      supervisor.once('error', reject).once('exit', status => {
        this.#supervisor = null
        reject(new Error(`bazaar up exited with status ${status}: ${output}`))
      })
    })
  }

  /** Kills all of the server's processes at once. */
  async cutPower(): Promise<void> {
    if (this.#supervisor === null) return

    // The processes share the supervisor's output, so it closes once the last of them is gone.
    const closed = once(this.#supervisor, 'close')
    for (const pid of this.pids) killIfRunning(pid)
    await closed
  }

  eraseDisk(): void {
    rmSync(this.dataDirectory, { recursive: true, maxRetries: 5 })
  }

  async destroy(): Promise<void> {
    await this.cutPower()
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 })
  }

  /** Runs a `bazaar` command, and resolves even if it fails. */
  run(...args: string[]): Promise<{ status: number; output: string }> {
    return new Promise(resolve => {
      execFile(this.#executable, args, { cwd: this.directory, env: this.#env }, (error, stdout, stderr) => {
        resolve({ status: error === null ? 0 : Number(error.code), output: stdout + stderr })
      })
    })
  }

  async runOrThrow(...args: string[]): Promise<string> {
    const { status, output } = await this.run(...args)
    if (status !== 0) throw new Error(`bazaar ${args.join(' ')} exited with status ${status}: ${output}`)

    return output
  }

  /** Sends a request once. Returns the status and the bytes of the response, and its members if it's JSON. */
  async request(method: string, path: string, options: ShopRequest = {}): Promise<ShopResponse> {
    const { body, token = ownerToken, idempotencyKey } = options
    const isImage = Buffer.isBuffer(body)
    const headers = {
      ...(body !== undefined && { 'content-type': isImage ? 'image/png' : 'application/json' }),
      ...(token !== null && { authorization: `Bearer ${token}` }),
      ...(idempotencyKey !== undefined && { 'idempotency-key': idempotencyKey }),
    }

    const response = await fetch(this.url + path, {
      method,
      headers,
      body: isImage ? body : JSON.stringify(body),
      signal: AbortSignal.timeout(requestTimeoutMs),
    })
    const bytes = Buffer.from(await response.arrayBuffer())
    const isJSON = response.headers.get('content-type')?.includes('json')

    return { ...(isJSON && JSON.parse(bytes.toString())), status: response.status, bytes }
  }

  async requestOrThrow(method: string, path: string, options?: ShopRequest): Promise<ShopResponse> {
    const response = await this.request(method, path, options)
    if (response.status >= 400) throw new Error(`${method} ${path} returned ${response.status}: ${response.bytes}`)

    return response
  }

  async isReady(): Promise<boolean> {
    const response = await this.request('GET', '/ready').catch(() => null)
    return response?.status === 200
  }
}

function listProcessTree(pid: number): number[] {
  const { stdout } = spawnSync('pgrep', ['-P', String(pid)], { encoding: 'latin1' })
  const childPids = stdout.match(/\d+/g)?.map(Number) ?? []

  return [pid, ...childPids.flatMap(listProcessTree)]
}

function killIfRunning(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}
