import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { run } from '../exec.ts'
import { waitFor } from '../wait.ts'
import type { BaseImage } from './base-image.ts'
import { Container } from './container.ts'
import type { Providers } from './mock-providers.ts'

const hostname = 'server'
const caddyRootCertificate = '/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt'

/** Nothing of the test's environment reaches the server. */
const cleanEnvironment = ['env', '-i', 'PATH=/usr/sbin:/usr/bin:/sbin:/bin']

interface RequestOptions {
  body?: object
  token?: string
  headers?: Record<string, string>
}

/**
 * A rented Debian server, simulated by a container. Its loopback-only network has the mock providers and nothing
 * else, so Caddy can't reach an ACME server.
 */
export class DebianServer {
  readonly #directory: string
  readonly #container: Container
  readonly #image: BaseImage
  readonly #repository: string
  #providersProcess: ChildProcess | null = null
  #providers: Providers | null = null
  #login = ''

  /** @param repository the directory that the server sees as /srv/bazaar.git */
  constructor(directory: string, image: BaseImage, repository: string) {
    this.#directory = directory
    this.#container = new Container(directory, image)
    this.#image = image
    this.#repository = repository
  }

  get providers(): Providers {
    return this.#providers as Providers
  }

  /** Starts the providers, which outlive every server. */
  async startProviders(): Promise<void> {
    const script = join(import.meta.dirname, 'mock-providers.ts')
    const child = spawn('unshare', ['--net', '--', process.execPath, script, this.#image.archives], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    this.#providersProcess = child

    for await (const line of createInterface({ input: child.stdout })) {
      this.#providers = JSON.parse(line) as Providers
      return
    }

    throw new Error('the mock providers failed to start')
  }

  /** Boots a new server, on which the seller logs in as alice and has sudo. */
  async create(): Promise<void> {
    await this.#createDisk()
    await this.#setUp('alice')
  }

  /**
   * Cuts the power and boots a new server, on which the seller logs in as root. Their clone comes along without its
   * data directory, which saves installing and building it again.
   */
  async replace(): Promise<void> {
    await this.kill()
    const clone = join(this.#directory, 'clone')
    renameSync(this.#container.locate('/home/alice/bazaar'), clone)
    rmSync(join(clone, 'data'), { recursive: true })
    await run('chown', ['--recursive', '--no-dereference', 'root:', clone])

    await this.#createDisk()
    renameSync(clone, this.#container.locate('/root/bazaar'))
    await this.#setUp('root')
  }

  async #createDisk(): Promise<void> {
    await this.#container.createDisk('/root/.local/share/pnpm/store')

    // The image has cloud-init only for the EC2 instance.
    mkdirSync(this.#container.locate('/etc/cloud'), { recursive: true })
    writeFileSync(this.#container.locate('/etc/cloud/cloud-init.disabled'), '')
  }

  /** Boots for the first time, and tells the server where the mock providers are. */
  async #setUp(login: string): Promise<void> {
    this.#login = login
    const { registryUrl, stripeUrl, bucket } = this.providers
    await this.boot()

    await this.runAsRoot(`
      useradd --create-home --shell /bin/bash alice && chmod 700 /home/alice /root
      echo 'alice ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/alice
      echo '127.0.0.1 localhost ${hostname}' >/etc/hosts
      git config --system safe.directory '*'
      echo 'Acquire::Retries "0";' >/etc/apt/apt.conf.d/offline
      echo 'registry=${registryUrl}' >/root/.npmrc
      printf '# Mocks\\nBAZAAR_STRIPE_URL=${stripeUrl}\\nAWS_ENDPOINT_URL_S3=${bucket.endpoint}\\n' >/etc/bazaar.env
    `)
  }

  /** Boots the existing disk, and waits until all enabled services have started. */
  async boot(): Promise<void> {
    this.#container.boot({
      networkPid: this.#providersProcess?.pid,
      nspawnOptions: [`--hostname=${hostname}`, `--bind-ro=${this.#repository}:/srv/bazaar.git`],
    })

    // Until systemd prints something, the container's first process may still see the host's files.
    await waitFor('systemd to start', () => this.#container.console().includes('Welcome to'))
    await waitFor('systemd to respond', () => this.runAsRoot('systemctl show -P Version').catch(() => null))
    await this.runAsRoot('systemctl start multi-user.target')
  }

  /** Cuts the power. */
  kill(): Promise<void> {
    return this.#container.kill()
  }

  runAsRoot(script: string): Promise<string> {
    return run(...this.#container.buildCommand(...cleanEnvironment, 'sh', '-ec', script))
  }

  /** Runs commands in the seller's login shell, and returns what they print. Stops at the first that fails. */
  runAsSeller(...commands: string[]): Promise<string> {
    return run(...this.#buildSellerCommand(commands))
  }

  /** Like `runAsSeller`, but in a terminal, where it types each answer after its prompt has appeared. */
  async runInTerminal(commands: string[], answers: [prompt: string, answer: string][]): Promise<string> {
    const script = commands.join(' && ').replaceAll("'", `'\\''`)
    const child = spawn(...this.#buildSellerCommand([`script --quiet --return --command '${script}' /dev/null`]))
    const pending = [...answers]
    let output = ''

    child.stdout.on('data', chunk => {
      output += chunk
      if (pending[0] !== undefined && output.includes(pending[0][0])) child.stdin.write(`${pending.shift()?.[1]}\r`)
    })

    const [exitCode] = await once(child, 'close')
    if (exitCode !== 0) throw new Error(`${commands.join('; ')} failed with status ${exitCode}:\n${output}`)
    return output
  }

  /** Sends a request as a browser would that trusts Caddy's own authority, and finds every domain on this server. */
  async request(method: string, url: string, { body, token, headers = {} }: RequestOptions = {}) {
    const { hostname: domain } = new URL(url)
    const allHeaders = {
      ...(body && { 'content-type': 'application/json', origin: `https://${domain}` }),
      ...(token && { authorization: `Bearer ${token}` }),
      ...headers,
    }

    const curl = [
      ...['curl', '--silent', '--show-error', '--cacert', caddyRootCertificate, '--request', method, url],
      ...['--resolve', `${domain}:443:127.0.0.1`, '--resolve', `${domain}:80:127.0.0.1`],
      ...Object.entries(allHeaders).flatMap(([name, value]) => ['--header', `${name}: ${value}`]),
      ...(body === undefined ? [] : ['--data-raw', JSON.stringify(body)]),
      ...['--write-out', '\n%{http_code} %{redirect_url}'],
    ]
    const output = await run(...this.#container.buildCommand(...cleanEnvironment, ...curl))

    const [, text = '', status, location = ''] = /^(.*)\n(\d+) (.*)$/s.exec(output) ?? []
    return { status: Number(status), location, text, data: text.startsWith('{') ? JSON.parse(text).data : undefined }
  }

  async destroy(): Promise<void> {
    await this.#container.stop()

    const child = this.#providersProcess
    if (child === null || child.exitCode !== null) return
    child.stdin?.end()
    await once(child, 'exit')
  }

  #buildSellerCommand(commands: readonly string[]): [string, string[]] {
    const script = `exec 2>&1; ${commands.join(' && ')}`
    return this.#container.buildCommand(...cleanEnvironment, 'runuser', '--login', this.#login, '--command', script)
  }
}
