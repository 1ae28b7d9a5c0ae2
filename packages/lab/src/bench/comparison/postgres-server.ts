import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'

/** Where Debian installs the programs of PostgreSQL, in a folder for each version. They are not on the PATH. */
const debianFolder = '/usr/lib/postgresql'

export function findPostgresBinDirectory(): string | null {
  const versions = existsSync(debianFolder) ? readdirSync(debianFolder).map(Number) : []
  const folders = versions.sort((one, other) => other - one).map(version => join(debianFolder, `${version}`, 'bin'))
  return [...folders, ...(process.env.PATH ?? '').split(delimiter)].find(has => existsSync(join(has, 'initdb'))) ?? null
}

/** PostgreSQL refuses to run as root. If we are root, it is started as the user `postgres`, with its data in /tmp. */
const isRoot = process.getuid?.() === 0
const asUser = isRoot ? ['runuser', '-u', 'postgres', '--'] : []
const temporaryFolder = isRoot ? '/tmp' : tmpdir()

/** A PostgreSQL server on this machine, in a temporary folder of its own. */
export class PostgresServer {
  readonly port: number
  protected readonly dataDirectory: string
  readonly #home: string
  readonly #programs: string

  protected constructor(port: number) {
    const programs = findPostgresBinDirectory()
    if (programs === null) throw new Error('PostgreSQL is not installed: its program initdb is not found')

    this.#programs = programs
    this.port = port
    this.#home = mkdtempSync(join(temporaryFolder, 'bazaar-postgres-'))
    this.dataDirectory = join(this.#home, 'server')
    if (isRoot) execFileSync('chown', ['postgres', this.#home])
    chmodSync(this.#home, 0o700)
  }

  static async create(settings: Readonly<Record<string, string>> = {}): Promise<PostgresServer> {
    const server = new PostgresServer(await findAvailablePort())
    server.initialize(settings)
    return server
  }

  get url(): string {
    return `postgres://bazaar@127.0.0.1:${this.port}/shop`
  }

  protected initialize(settings: Readonly<Record<string, string>> = {}): void {
    this.run(
      'initdb',
      '-D',
      this.dataDirectory,
      '-U',
      'bazaar',
      '-A',
      'trust',
      '-E',
      'UTF8',
      '--locale',
      'C',
      '--no-sync',
    )
    this.configure({ max_wal_size: '4GB', ...settings })
    this.start()
    this.sql('CREATE DATABASE shop', 'postgres')
  }

  /** Starts a standby, a second server with the same data. From now on, each commit of this server waits for the standby. */
  async standby(): Promise<this> {
    const standby = new (this.constructor as new (port: number) => this)(await findAvailablePort())
    standby.follow(this)
    return standby
  }

  /** Deletes this server's data and makes it the standby of `primary`, whose commits then wait for it. */
  follow(primary: PostgresServer): void {
    rmSync(this.dataDirectory, { recursive: true, force: true })
    const from = `host=127.0.0.1 port=${primary.port} user=bazaar application_name=standby`
    this.run('pg_basebackup', '-D', this.dataDirectory, '-d', from, '-R', '-c', 'fast', '--no-sync')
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
    const place = `-c unix_socket_directories='' -c listen_addresses=127.0.0.1 -c port=${this.port}`
    this.run('pg_ctl', '-D', this.dataDirectory, '-l', join(this.#home, 'log'), '-o', place, '-w', 'start')
  }

  /** The process id of the postmaster, the parent of all the server's other processes. */
  get pid(): number {
    return Number.parseInt(readFileSync(join(this.dataDirectory, 'postmaster.pid'), 'latin1'), 10)
  }

  /** Kills all processes of the server at once, as a power cut would. */
  kill(): void {
    const { pid: first } = this
    const others = spawnSync('ps', ['-o', 'pid=', '--ppid', `${first}`], { encoding: 'latin1' }).stdout.split('\n')
    for (const pid of [first, ...others.map(Number)]) {
      if (pid > 0) killQuietly(pid)
    }

    rmSync(join(this.dataDirectory, 'postmaster.pid'), { force: true })
  }

  /** Runs SQL. Returns each row as a line, with `|` between the columns. */
  sql(text: string, database = 'shop'): string {
    const place = ['-h', '127.0.0.1', '-p', `${this.port}`, '-U', 'bazaar', '-At', '-v', 'ON_ERROR_STOP=1', '-c', text]
    const options = { encoding: 'utf8', maxBuffer: 2 ** 30 } as const
    return execFileSync(join(this.#programs, 'psql'), [...place, database], options).trim()
  }

  destroy(): void {
    if (existsSync(join(this.dataDirectory, 'postmaster.pid'))) this.kill()
    rmSync(this.#home, { recursive: true, maxRetries: 5 })
  }

  protected run(program: string, ...words: string[]): void {
    const [first = '', ...rest] = [...asUser, join(this.#programs, program), ...words]
    // The output is not piped: the database server would inherit the pipe, and this call would block until the server exits.
    execFileSync(first, rest, { cwd: '/', stdio: ['ignore', 'ignore', 'inherit'] })
  }
}

export async function findAvailablePort(): Promise<number> {
  const server = createServer()
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as { port: number }
  await new Promise(resolve => server.close(resolve))

  return port
}

function killQuietly(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // The process has already ended.
  }
}
