import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CloudFormationClient, GetTemplateCommand } from '@aws-sdk/client-cloudformation'
import * as ec2 from '@aws-sdk/client-ec2'
import { parse as parseYaml } from 'yaml'
import { waitFor } from '../../test/support/wait.ts'

export const repositoryRoot = fileURLToPath(new URL('../..', import.meta.url))
export const region = 'us-east-1'
export const mockImageId = 'ami-0123456789abcdef0'
const startTimeoutMs = 300_000
const credentials = { accessKeyId: 'test', secretAccessKey: 'test' }

/** The mock's only image: an Ubuntu release, as Canonical describes it. */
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

/** A program's exit status and output. */
export interface ProcessResult {
  status: number
  stdout: string
  stderr: string
}

export function hasMoto(): boolean {
  // Importing moto would take seconds.
  const script = 'from importlib.util import find_spec; assert find_spec("moto") and find_spec("flask")'
  return spawnSync('python3', ['-c', script], { stdio: 'ignore' }).status === 0
}

/** A mock of AWS (moto) on a loopback port. It starts without any resources. */
export class MockAws {
  readonly #server: ChildProcess
  readonly #registry = spawnSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).stdout.trim()
  readonly #ec2: ec2.EC2Client
  readonly url: string

  private constructor(server: ChildProcess, url: string) {
    this.#server = server
    this.#ec2 = new ec2.EC2Client({ region, endpoint: url, credentials })
    this.url = url
  }

  /** @param directory where the mock may store files */
  static async start(directory: string): Promise<MockAws> {
    const imagesFile = join(directory, 'images.json')
    writeFileSync(imagesFile, JSON.stringify(images))
    const port = await findFreeLoopbackPort()
    const env = { ...process.env, MOTO_AMIS_PATH: imagesFile }
    const server = spawnTiedToParent('python3', ['-m', 'moto.server', '-H', '127.0.0.1', '-p', String(port)], env)
    const aws = new MockAws(server, `http://127.0.0.1:${port}`)

    const isResponding = async () => (await fetch(`${aws.url}/moto-api/data.json`).catch(() => null))?.ok === true
    await waitFor(`moto to respond on ${aws.url}`, isResponding, startTimeoutMs)

    return aws
  }

  /** Returns an environment with credentials for the mock. */
  getEnv(): NodeJS.ProcessEnv {
    return {
      PATH: [join(repositoryRoot, 'node_modules/.bin'), process.env.PATH].join(delimiter),
      HOME: process.env.HOME,
      TMPDIR: process.env.TMPDIR,
      NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE,
      // Otherwise, each command would run npm to look it up.
      npm_config_registry: this.#registry,
      // Validation takes three quarters of the synthesis time, and template.test.ts covers it.
      CDK_VALIDATION: 'false',
      // The CDK would send these requests to the internet instead of the mock.
      ...{ CDK_NOTICES: 'false', CDK_DISABLE_CLI_TELEMETRY: 'true', CDK_DISABLE_VERSION_CHECK: 'true' },
      AWS_ENDPOINT_URL: this.url,
      AWS_REGION: region,
      ...{ AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test', AWS_EC2_METADATA_DISABLED: 'true' },
      ...{ AWS_CONFIG_FILE: '/dev/null', AWS_SHARED_CREDENTIALS_FILE: '/dev/null' },
    }
  }

  /** Returns the template that a stack was created from. */
  async getTemplate(stack: string): Promise<unknown> {
    const client = new CloudFormationClient({ region, endpoint: this.url, credentials })
    const { TemplateBody = '' } = await client.send(new GetTemplateCommand({ StackName: stack }))
    return parseYaml(TemplateBody)
  }

  /** Returns the private key. */
  async createKeyPair(name: string): Promise<string> {
    const { KeyMaterial = '' } = await this.#ec2.send(new ec2.CreateKeyPairCommand({ KeyName: name }))
    return KeyMaterial
  }

  /** IP addresses are left out, because the mock keeps them when their stack is deleted. */
  async countInstancesAndVolumes(): Promise<{ instances: number; volumes: number }> {
    const { Reservations = [] } = await this.#ec2.send(new ec2.DescribeInstancesCommand({}))
    const { Volumes = [] } = await this.#ec2.send(new ec2.DescribeVolumesCommand({}))

    const instances = Reservations.flatMap(({ Instances = [] }) => Instances)
    const liveInstances = instances.filter(({ State }) => State?.Name !== 'terminated')
    return { instances: liveInstances.length, volumes: Volumes.length }
  }

  async createInstanceProfile(name: string): Promise<void> {
    const script = `import boto3
boto3.client("iam", "${region}").create_instance_profile(InstanceProfileName="${name}")`
    const { status, stderr } = await runToCompletion('python3', ['-c', script], tmpdir(), this.getEnv())
    if (status !== 0) throw new Error(`can't create the instance profile ${name}: ${stderr}`)
  }

  async stop(): Promise<void> {
    const exit = new Promise(resolve => this.#server.once('exit', resolve))
    this.#server.kill()
    await exit
  }
}

/** Starts a program that exits with this process, even if this process is killed (Linux only). */
export function spawnTiedToParent(program: string, args: readonly string[], env: NodeJS.ProcessEnv): ChildProcess {
  const wrapper = process.platform === 'linux' ? ['setpriv', '--pdeathsig', 'TERM', '--'] : []
  const [command = program, ...rest] = [...wrapper, program, ...args]
  return spawn(command, rest, { env, stdio: 'ignore' })
}

/** Runs a program until it exits. Resolves even if it fails. */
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
