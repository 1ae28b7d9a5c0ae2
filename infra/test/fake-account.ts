/** Runs `bazaar deploy` in this process. AWS, the shop, git, the CDK and the context file are all fakes. */
import { setImmediate } from 'node:timers/promises'
import { CloudFormationClient } from '@aws-sdk/client-cloudformation'
import { CloudWatchClient } from '@aws-sdk/client-cloudwatch'
import { EC2Client } from '@aws-sdk/client-ec2'
import { S3Client } from '@aws-sdk/client-s3'
import { SNSClient } from '@aws-sdk/client-sns'
import { SSMClient } from '@aws-sdk/client-ssm'
import { mockModule } from '../../test/support/mock-module.ts'

export const commit = 'c'.repeat(40)
export const volumeId = 'vol-00000001'
export const snapshotId = 'snap-00000001'
export const zone = 'us-east-1a'

let current: FakeAccount

await mockModule(import.meta.resolve('@bazaar/terminal'), {
  promptUser: async () => current.answer,
  runProgram: async (program: string, args: string[]) => {
    const name = program.endsWith('cdk') ? 'cdk' : 'bazaar'
    return (await current.respond(name, args.join(' '))) ?? 0
  },
})
await mockModule(import.meta.resolve('../lib/context-file.ts'), {
  readCdkContext: () => current.context,
  writeCdkContext: (context: FakeAccount['context']) => Object.assign(current, { context }),
})
await mockModule(import.meta.resolve('../lib/git-checkout.ts'), {
  readGitCheckout: () => ({ commit, repository: 'https://git.example/shop', registry: current.registry }),
  resolveCommit: () => null,
})
await mockModule(import.meta.resolve('../lib/deploy/commit-checks.ts'), {
  checkCommit: (repository: object) => current.respond('checkCommit', repository),
  predatesBackups: async () => current.isCommitOld,
  checkLogFormat: () => current.respond('checkLogFormat', null),
})
const { runDeployCommand } = await import('../lib/deploy/command.ts')

export class FakeAccount {
  /** What the user types at a prompt, or null without a terminal. */
  answer: string | null = null
  context: Record<string, unknown> = {}
  /** Whether the commit to deploy is from before the stack had a bucket. */
  isCommitOld = false
  output = ''
  /** The registry in the user's npm configuration. */
  registry = 'https://registry.npmjs.org'
  /** The last command's requests by name, in the order in which they were first answered. */
  requests: Record<string, unknown> = {}
  /** By the name of an AWS operation, a program, or a path of the shop. An error is thrown instead of returned. */
  readonly responses: Record<string, unknown> = {
    DescribeStacks: new Error('Stack with id Bazaar does not exist'),
    DescribeVpcs: { Vpcs: [{ VpcId: 'vpc-1' }] },
    DescribeInstanceTypeOfferings: { InstanceTypeOfferings: [{}] },
    DescribeImages: { Images: ['2024', '2026', '2025'].map(year => ({ ImageId: `ami-${year}`, CreationDate: year })) },
    RunInstances: Object.assign(new Error('would have succeeded'), { name: 'DryRunOperation' }),
    DescribeVolumes: { Volumes: [{ VolumeId: volumeId, State: 'available', AvailabilityZone: zone, Size: 8 }] },
    CreateVolume: { VolumeId: volumeId },
    CreateSnapshot: { SnapshotId: snapshotId },
    DescribeSnapshots: {
      Snapshots: [{ SnapshotId: snapshotId, State: 'completed', Tags: [{ Key: 'bazaar:zone', Value: zone }] }],
    },
  }

  /** Replaces the globals for good, because tap's spies would record a stack trace for every access. */
  constructor() {
    current = this
    const send = async (command: { input: object }) =>
      (await this.respond(command.constructor.name.replace('Command', ''), command.input)) ?? {}
    const clients = [EC2Client, CloudFormationClient, SSMClient, S3Client, CloudWatchClient, SNSClient]
    for (const { prototype } of clients) Object.assign(prototype, { send })

    globalThis.fetch = async (url, options) => {
      const response = await this.respond(new URL(String(url)).pathname, { url, ...options })
      if (response instanceof Response) return response
      return typeof response === 'object' ? Response.json(response) : new Response(null, { status: response ?? 503 })
    }
    for (const method of ['log', 'error'] as const) {
      console[method] = (line: unknown) => {
        this.output += `${line}\n`
      }
    }

    process.env = {
      AWS_REGION: 'us-east-1',
      AWS_ACCESS_KEY_ID: 'fake',
      AWS_SECRET_ACCESS_KEY: 'fake',
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_CONFIG_FILE: '/dev/null',
      AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
    }
  }

  /** Adds a deployed stack, and returns its instance for the test to change. */
  addStack({ domain = '', port = '80', outputs = {} } = {}) {
    const instance = {
      InstanceId: 'i-1',
      ImageId: 'ami-00000001',
      State: { Name: 'running' },
      Placement: { AvailabilityZone: zone },
      PublicIpAddress: '192.0.2.7' as string | undefined,
      Tags: [
        { Key: 'bazaar:domain', Value: domain },
        { Key: 'bazaar:port', Value: port },
      ],
      BlockDeviceMappings: [
        { DeviceName: '/dev/sda1', Ebs: { VolumeId: 'vol-root' } },
        { DeviceName: '/dev/sdf', Ebs: { VolumeId: volumeId } },
      ],
    }
    const url = 'http://192.0.2.7'
    const allOutputs = { Url: url, PlainUrl: url, InstanceId: 'i-1', DataVolumeId: volumeId, ...outputs }
    const Outputs = Object.entries(allOutputs).map(([OutputKey, OutputValue]) => ({ OutputKey, OutputValue }))
    const Resources = { Machine: { Type: 'AWS::EC2::Instance', Properties: { InstanceType: 't3.small' } } }

    Object.assign(this.responses, {
      DescribeInstances: { Reservations: [{ Instances: [instance] }] },
      DescribeStacks: {
        Stacks: [{ Outputs, StackStatus: 'UPDATE_COMPLETE', Parameters: [{ ParameterKey: 'Image' }] }],
      },
      GetTemplate: { TemplateBody: JSON.stringify({ Resources, Outputs }) },
      StartInstances: () => Object.assign(instance.State, { Name: 'running' }),
    })
    return instance
  }

  /** Answers in a later turn of the event loop, so that a caller that doesn't wait gets ahead of the answer. */
  async respond(name: string, input: unknown) {
    await setImmediate()
    this.requests[name] = input

    const response = this.responses[name]
    if (response instanceof Error) throw response
    return typeof response === 'function' ? response(input) : response
  }

  /** The last command's requests that changed something in the account. */
  get changes(): string[] {
    return Object.keys(this.requests).filter(name => /^(cdk|Create|Delete|Start|Update)/.test(name))
  }

  run(...args: string[]): Promise<number> {
    this.output = ''
    this.requests = {}
    return runDeployCommand(args)
  }
}
