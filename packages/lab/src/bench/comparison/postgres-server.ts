import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { findFreePort } from '../../free-port.ts'

/** Debian installs the PostgreSQL binaries here, in one directory per version. They aren't on the PATH. */
const debianInstallRoot = '/usr/lib/postgresql'

export function findPostgresBinDirectory(): string | null {
  const versions = existsSync(debianInstallRoot) ? readdirSync(debianInstallRoot).map(Number) : []
  const debianDirectories = versions.sort((a, b) => b - a).map(version => join(debianInstallRoot, `${version}`, 'bin'))
  const pathDirectories = (process.env.PATH ?? '').split(delimiter)

  return [...debianDirectories, ...pathDirectories].find(directory => existsSync(join(directory, 'initdb'))) ?? null
}

/** PostgreSQL refuses to run as root, so root starts it as the user `postgres`, with its data in /tmp. */
const isRoot = process.getuid?.() === 0
const runAsPrefix = isRoot ? ['runuser', '-u', 'postgres', '--'] : []
const tempRoot = isRoot ? '/tmp' : tmpdir()

/** A local PostgreSQL server in its own temporary directory. */
export class PostgresServer {
  readonly port: number
  protected readonly dataDirectory: string
  readonly #tempDirectory: string
  readonly #binDirectory: string

  protected constructor(port: number) {
    const binDirectory = findPostgresBinDirectory()
    if (binDirectory === null) throw new Error("PostgreSQL is not installed: can't find initdb")

    this.#binDirectory = binDirectory
    this.port = port
    this.#tempDirectory = mkdtempSync(join(tempRoot, 'bazaar-postgres-'))
    this.dataDirectory = join(this.#tempDirectory, 'server')
    if (isRoot) execFileSync('chown', ['postgres', this.#tempDirectory])
    chmodSync(this.#tempDirectory, 0o700)
  }

  static async create(settings: Readonly<Record<string, string>> = {}): Promise<PostgresServer> {
    const server = new PostgresServer(await findFreePort())
    server.initialize(settings)
    return server
  }

  get url(): string {
    return `postgres://bazaar@127.0.0.1:${this.port}/shop`
  }

  protected initialize(settings: Readonly<Record<string, string>> = {}): void {
    const options = ['--username=bazaar', '--auth=trust', '--encoding=UTF8', '--locale=C', '--no-sync']
    this.run('initdb', '-D', this.dataDirectory, ...options)
    this.configure({ max_wal_size: '4GB', ...settings })
    this.start()
    this.sql('CREATE DATABASE shop', 'postgres')
  }

  /** Starts a standby, a second server with the same data. From then on, every commit waits for the standby. */
  async standby(): Promise<this> {
    const standby = new (this.constructor as new (port: number) => this)(await findFreePort())
    standby.follow(this)
    return standby
  }

  /** Deletes this server's data and makes it the standby of `primary`, whose commits then wait for it. */
  follow(primary: PostgresServer): void {
    rmSync(this.dataDirectory, { recursive: true, force: true })
    const connectionString = `host=127.0.0.1 port=${primary.port} user=bazaar application_name=standby`
    this.run('pg_basebackup', '-D', this.dataDirectory, '-d', connectionString, '-R', '-c', 'fast', '--no-sync')
    this.configure({ synchronous_standby_names: '' })
    this.start()

    primary.configure({ synchronous_standby_names: 'standby' })
    primary.run('pg_ctl', '-D', primary.dataDirectory, 'reload')
  }

  /** Adds settings to the configuration file. The server reads them at its next start or reload. */
  configure(settings: Readonly<Record<string, string>>): void {
    const lines = Object.entries(settings).map(([name, value]) => `${name} = '${value}'\n`)
    appendFileSync(join(this.dataDirectory, 'postgresql.conf'), lines.join(''))
  }

  start(): void {
    const listenOptions = `-c unix_socket_directories='' -c listen_addresses=127.0.0.1 -c port=${this.port}`
    this.run(
      'pg_ctl',
      '-D',
      this.dataDirectory,
      '-l',
      join(this.#tempDirectory, 'log'),
      '-o',
      listenOptions,
      '-w',
      'start',
    )
  }

  /** The process ID of the postmaster, the parent of all the server's other processes. */
  get pid(): number {
    return Number.parseInt(readFileSync(join(this.dataDirectory, 'postmaster.pid'), 'latin1'), 10)
  }

  /** Kills all of the server's processes at once, as a power failure would. */
  kill(): void {
    const postmasterPid = this.pid
    const { stdout } = spawnSync('pgrep', ['-P', `${postmasterPid}`], { encoding: 'latin1' })
    const childPids = stdout.split('\n').map(Number)
    for (const pid of [postmasterPid, ...childPids]) {
      if (pid > 0) killQuietly(pid)
    }

    rmSync(join(this.dataDirectory, 'postmaster.pid'), { force: true })
  }

  /** Runs SQL. Returns each row as a line, with `|` between the columns. */
  sql(text: string, database = 'shop'): string {
    const args = ['-h', '127.0.0.1', '-p', `${this.port}`, '-U', 'bazaar', '-At', '-v', 'ON_ERROR_STOP=1', '-c', text]
    const options = { encoding: 'utf8', maxBuffer: 2 ** 30 } as const
    return execFileSync(join(this.#binDirectory, 'psql'), [...args, database], options).trim()
  }

  destroy(): void {
    if (existsSync(join(this.dataDirectory, 'postmaster.pid'))) this.kill()
    rmSync(this.#tempDirectory, { recursive: true, maxRetries: 5 })
  }

  protected run(program: string, ...args: string[]): void {
    const [command = '', ...commandArgs] = [...runAsPrefix, join(this.#binDirectory, program), ...args]
    // The output isn't piped, because the server would inherit the pipe and this call would block until it exits.
    execFileSync(command, commandArgs, { cwd: '/', stdio: ['ignore', 'ignore', 'inherit'] })
  }
}

function killQuietly(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // The process has already exited.
  }
}
