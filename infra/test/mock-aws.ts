import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'

export const repositoryRoot = fileURLToPath(new URL('../..', import.meta.url))
export const region = 'us-east-1'
export const mockImageId = 'ami-0123456789abcdef0'
const registry = spawnSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).stdout.trim()
const startTimeoutMs = 30_000

/** The images that the imitation of AWS has: one Ubuntu as Canonical describes it. */
const images = [
  {
    ami_id: mockImageId,
    name: 'ubuntu/images/hvm-ssd-gp3/ubuntu-noble-24.04-amd64-server-20260101',
    owner_id: '099720109477',
    ...{ public: true, virtualization_type: 'hvm', architecture: 'x86_64', state: 'available', platform: null },
    ...{ image_type: 'machine', hypervisor: 'xen', description: 'Ubuntu', root_device_name: '/dev/sda1' },
    ...{ creation_date: '2026-01-01T00:00:00.000Z', root_device_type: 'ebs', sriov: 'simple' },
  },
]

/** What a program wrote and how it ended. */
export interface ProcessResult {
  status: number
  stdout: string
  stderr: string
}

export function hasMoto(): boolean {
  return spawnSync('python3', ['-c', 'import moto.server, flask'], { stdio: 'ignore' }).status === 0
}

/** AWS as moto imitates it, on a loopback port; it knows nothing at first. */
export class MockAws {
  readonly #server: ChildProcess
  readonly url: string

  private constructor(server: ChildProcess, url: string) {
    this.#server = server
    this.url = url
  }

  /** @param folder where it may keep a file */
  static async start(folder: string): Promise<MockAws> {
    const imagesFile = join(folder, 'images.json')
    writeFileSync(imagesFile, JSON.stringify(images))
    const port = await findFreeLoopbackPort()
    const env = { ...process.env, MOTO_AMIS_PATH: imagesFile }
    const server = spawnTiedToParent('python3', ['-m', 'moto.server', '-H', '127.0.0.1', '-p', String(port)], env)
    const aws = new MockAws(server, `http://127.0.0.1:${port}`)
    const deadline = performance.now() + startTimeoutMs

    while (!(await fetch(`${aws.url}/moto-api/data.json`).catch(() => null))?.ok) {
      if (performance.now() > deadline) throw new Error(`moto does not answer on ${aws.url}`)
      await sleep(100)
    }

    return aws
  }

  /** The environment of someone who has credentials for it. */
  getEnv(): NodeJS.ProcessEnv {
    return {
      PATH: [join(repositoryRoot, 'node_modules/.bin'), process.env.PATH].join(delimiter),
      HOME: process.env.HOME,
      TMPDIR: process.env.TMPDIR,
      NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE,
      // Each command would ask npm for it.
      npm_config_registry: registry,
      // It takes three quarters of what a synthesis does, and template.test.ts has it done.
      CDK_VALIDATION: 'false',
      AWS_ENDPOINT_URL: this.url,
      AWS_REGION: region,
      ...{ AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test', AWS_EC2_METADATA_DISABLED: 'true' },
      ...{ AWS_CONFIG_FILE: '/dev/null', AWS_SHARED_CREDENTIALS_FILE: '/dev/null' },
    }
  }

  /** The template that a stack was made of. */
  async getTemplate(stack: string): Promise<unknown> {
    const script = `import boto3, json, yaml
template = boto3.client("cloudformation", "${region}").get_template(StackName="${stack}")["TemplateBody"]
print(json.dumps(yaml.safe_load(template) if isinstance(template, str) else template))`
    return JSON.parse((await runToCompletion('python3', ['-c', script], tmpdir(), this.getEnv())).stdout)
  }

  async stop(): Promise<void> {
    const exit = new Promise(resolve => this.#server.once('exit', resolve))
    this.#server.kill()
    await exit
  }
}

/** Starts a program that ends with this one, even when this one is killed, where the system can do that. */
export function spawnTiedToParent(program: string, args: readonly string[], env: NodeJS.ProcessEnv): ChildProcess {
  const tie = process.platform === 'linux' ? ['setpriv', '--pdeathsig', 'TERM', '--'] : []
  const [first = program, ...rest] = [...tie, program, ...args]
  return spawn(first, rest, { env, stdio: 'ignore' })
}

/** Runs a program to its end, however it ends. */
export function runToCompletion(
  program: string,
  args: readonly string[],
  cwd: string,
  env: NodeJS.ProcessEnv,
): Promise<ProcessResult> {
  return new Promise(resolve => {
    execFile(program, [...args], { cwd, env }, (error, stdout, stderr) => {
      resolve({ status: error === null ? 0 : Number(error.code ?? 1), stdout, stderr })
    })
  })
}

export function findFreeLoopbackPort(): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer().once('error', reject)
    server.listen(0, '127.0.0.1', () => {
      const { port } = server.address() as { port: number }
      server.close(() => resolve(port))
    })
  })
}
