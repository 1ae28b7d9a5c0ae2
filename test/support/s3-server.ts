import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { findMissingPrograms } from './exec.ts'
import { createTempDirectory } from './temp-directory.ts'
import { waitFor } from './wait.ts'

/** The `skip` option of a test that needs `S3Server`: false if a recent rclone is installed. */
export const s3SkipReason = findRcloneProblem()

function findRcloneProblem(): string | false {
  if (findMissingPrograms('rclone').length > 0) return 'no rclone'

  const { stdout } = spawnSync('rclone', ['version'], { encoding: 'utf8' })
  const minorVersion = Number(/^rclone v1\.(\d+)/.exec(stdout)?.[1])
  return minorVersion < 65 && `rclone 1.${minorVersion} has no S3 server; install 1.65 or later`
}

/** A real S3 server (`rclone serve s3`, version 1.65 or later) that checks signatures. It has one empty bucket. */
export class S3Server {
  readonly bucket = 'shop-backups'
  readonly accessKeyId = 'test-access-key'
  readonly secretAccessKey = 'test/secret+key0123456789'
  readonly #root = createTempDirectory()
  /** The bucket's objects are plain files in this directory, which a test may read, add, or damage. */
  readonly bucketDirectory = join(this.#root, this.bucket)
  /** For example, `http://127.0.0.1:41755`. */
  endpoint = ''
  #process: ChildProcess | null = null

  /** @param commandPrefix goes in front of the server's command, for example to run it in another network */
  static async start(commandPrefix: readonly string[] = []): Promise<S3Server> {
    if (s3SkipReason) throw new Error(s3SkipReason)

    const server = new S3Server()
    mkdirSync(server.bucketDirectory)
    await server.#listen(commandPrefix)
    return server
  }

  /** The values that the owner enters in the admin. */
  get settings(): Record<'endpoint' | 'region' | 'bucket' | 'accessKeyId' | 'secretAccessKey', string> {
    const { endpoint, bucket, accessKeyId, secretAccessKey } = this
    return { endpoint, region: 'us-east-1', bucket, accessKeyId, secretAccessKey }
  }

  /** The variables with which a command reaches this server. They override any that the test has inherited. */
  get env(): Record<string, string> {
    return {
      AWS_ENDPOINT_URL_S3: this.endpoint,
      AWS_REGION: 'us-east-1',
      AWS_ACCESS_KEY_ID: this.accessKeyId,
      AWS_SECRET_ACCESS_KEY: this.secretAccessKey,
      AWS_SESSION_TOKEN: '',
    }
  }

  /** Ends the server and deletes its objects. */
  async stop(): Promise<void> {
    if (this.#process?.kill('SIGKILL')) await once(this.#process, 'exit')
  }

  async #listen(commandPrefix: readonly string[]): Promise<void> {
    // The short cache shows a test's changes to the files at once. With no cache at all, rclone's cleanup timer spins.
    const args = ['serve', 's3', this.#root, '--addr=127.0.0.1:0', '--config=/dev/null', '--dir-cache-time=1ms']
    const env = { PATH: process.env.PATH, RCLONE_AUTH_KEY: `"${this.accessKeyId},${this.secretAccessKey}"` }
    const [program = '', ...rest] = [...commandPrefix, 'rclone', ...args, `--cache-dir=${this.#root}/.cache`]
    const child = spawn(program, rest, { env })
    this.#process = child
    process.once('exit', () => child.kill('SIGKILL'))

    let output = ''
    child.stderr.on('data', chunk => (output += chunk))
    this.endpoint = await waitFor('the S3 server to listen', () => {
      if (child.exitCode !== null) throw new Error(`rclone has exited: ${output}`)
      return /(http:\/\/127\.0\.0\.1:\d+)\//.exec(output)?.[1] ?? null
    })
  }
}
