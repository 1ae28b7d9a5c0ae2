import { CloudFormationClient, DescribeStacksCommand } from '@aws-sdk/client-cloudformation'
import * as ec2 from '@aws-sdk/client-ec2'
import { GetParameterCommand, SSMClient } from '@aws-sdk/client-ssm'
import { dataDeviceName } from '../settings.ts'
import { DeployError } from './error.ts'

export type DeployedInstance = NonNullable<Awaited<ReturnType<AwsClient['findInstance']>>>
export type DataVolumeInfo = Awaited<ReturnType<AwsClient['listDataVolumes']>>[number]

const isLive: ec2.Filter = { Name: 'instance-state-name', Values: ['pending', 'running', 'stopping', 'stopped'] }

/** How long EC2 may take to start a machine or detach a volume. */
const waitSeconds = 300

/** The tags that all resources of a stack have. `bazaar deploy` finds the resources by these tags. */
const tagsOf = (stack: string): ec2.Tag[] => ['Name', 'bazaar:stack'].map(Key => ({ Key, Value: stack }))
const ofStack = (stack: string): ec2.Filter => ({ Name: 'tag:bazaar:stack', Values: [stack] })

export class AwsClient {
  readonly client: ec2.EC2Client
  readonly region: string

  constructor(client: ec2.EC2Client, region: string) {
    this.client = client
    this.region = region
  }

  /** @param region if undefined, the region comes from the environment or from the profile of the AWS command line */
  static async forRegion(region: string | undefined): Promise<AwsClient> {
    // The SDK itself does not read AWS_DEFAULT_REGION, but other AWS tools do.
    const client = new ec2.EC2Client({
      region: region || process.env.AWS_REGION || process.env.AWS_DEFAULT_REGION || undefined,
    })
    const found = await client.config.region().catch(() => null)
    if (found === null) throw new DeployError('no region: say --region us-east-1, or set AWS_REGION')

    return new AwsClient(client, found)
  }

  async getParameter(Name: string): Promise<string> {
    const client = new SSMClient({ region: this.region, credentials: this.client.config.credentials })
    const { Parameter } = await client
      .send(new GetParameterCommand({ Name, WithDecryption: true }))
      .catch((error: Error) => {
        throw new DeployError(`the parameter ${Name} in ${this.region} cannot be read: ${error}`)
      })

    return Parameter?.Value ?? ''
  }

  /** Returns the AWS account id, which it reads from the owner field of the default security group. */
  async getAccountId(): Promise<string | undefined> {
    const Filters = [{ Name: 'group-name', Values: ['default'] }]
    return (await this.client.send(new ec2.DescribeSecurityGroupsCommand({ Filters }))).SecurityGroups?.[0]?.OwnerId
  }

  /** The outputs of the stack's last successful deployment; none if there is no such stack. */
  async getStackOutputs(StackName: string): Promise<Record<string, string | undefined>> {
    const client = new CloudFormationClient({ region: this.region, credentials: this.client.config.credentials })
    const { Stacks } = await client.send(new DescribeStacksCommand({ StackName })).catch((error: Error) => {
      if (!error.message.includes('does not exist')) throw error
      return { Stacks: [] }
    })

    return Object.fromEntries(Stacks?.[0]?.Outputs?.map(({ OutputKey, OutputValue }) => [OutputKey, OutputValue]) ?? [])
  }

  /** The machine of a stack, or the machine with this id. Null if there is none, or it is deleted. */
  async findInstance(stack: string, id?: string) {
    const Filters = [id === undefined ? ofStack(stack) : { Name: 'instance-id', Values: [id] }, isLive]
    const { Reservations = [] } = await this.client.send(new ec2.DescribeInstancesCommand({ Filters }))
    const instance = Reservations.flatMap(({ Instances = [] }) => Instances)[0]
    if (instance === undefined) return null

    const tag = (key: string) => instance.Tags?.find(({ Key }) => Key === key)?.Value ?? ''
    const [address, port, domain] = [await this.#address(instance), tag('bazaar:port'), tag('bazaar:domain')]
    const httpUrl = address && `http://${address}${port === '80' ? '' : `:${port}`}`
    return {
      id: instance.InstanceId ?? '',
      state: instance.State?.Name ?? 'unknown',
      type: instance.InstanceType ?? '',
      imageId: instance.ImageId ?? '',
      zone: instance.Placement?.AvailabilityZone ?? '',
      launchTime: instance.LaunchTime ?? null,
      /** The shop's http URL by IP address, which works before DNS is set up. Null if the machine has no IP address. */
      httpUrl,
      url: domain === '' ? httpUrl : `https://${domain}`,
      commit: tag('bazaar:commit'),
      /** The id of the EBS volume that stores the orders. */
      volume:
        instance.BlockDeviceMappings?.find(({ DeviceName }) => DeviceName === dataDeviceName)?.Ebs?.VolumeId ?? null,
    }
  }

  /** Lists the volumes of a stack or, if `ids` is given, the existing volumes with those ids. */
  async listDataVolumes(stack: string, ids?: string[]) {
    const Filters = [ids === undefined ? ofStack(stack) : { Name: 'volume-id', Values: ids }]
    const { Volumes = [] } = await this.client.send(new ec2.DescribeVolumesCommand({ Filters }))
    return Volumes.map(volume => ({
      id: volume.VolumeId ?? '',
      state: volume.State ?? 'unknown',
      zone: volume.AvailabilityZone ?? '',
      sizeGiB: volume.Size ?? 0,
    }))
  }

  /** Starts a snapshot of a volume and returns its id. The snapshot is tagged with the availability zone, for `restore`. */
  async createSnapshot(volume: string, stack: string, zone: string): Promise<string> {
    const Tags = [...tagsOf(stack), { Key: 'bazaar:zone', Value: zone }]
    const TagSpecifications = [{ ResourceType: 'snapshot' as const, Tags }]
    const request = { VolumeId: volume, Description: `Bazaar: the orders of ${stack}`, TagSpecifications }
    const { SnapshotId = '' } = await this.client.send(new ec2.CreateSnapshotCommand(request))

    return SnapshotId
  }

  /** The state of a snapshot, and the zone of its volume. The zone is null if the snapshot was not made by `createSnapshot`. */
  async describeSnapshot(id: string) {
    const { Snapshots = [] } = await this.client.send(new ec2.DescribeSnapshotsCommand({ SnapshotIds: [id] }))
    const { State = 'pending', Progress = '', StateMessage = 'EC2 does not say why', Tags = [] } = Snapshots[0] ?? {}
    const zone = Tags.find(({ Key }) => Key === 'bazaar:zone')?.Value ?? null
    return { state: State, progress: Progress, reason: StateMessage, zone }
  }

  /** Makes a volume from a snapshot, with the tags of the stack, and waits until it is available. */
  async createVolume(snapshot: string, zone: string, stack: string): Promise<string> {
    const volume = { SnapshotId: snapshot, AvailabilityZone: zone, VolumeType: 'gp3', Encrypted: true } as const
    const TagSpecifications = [{ ResourceType: 'volume' as const, Tags: tagsOf(stack) }]
    const request = new ec2.CreateVolumeCommand({ ...volume, TagSpecifications })
    const { VolumeId = '' } = await this.client.send(request)
    await ec2.waitUntilVolumeAvailable({ client: this.client, maxWaitTime: waitSeconds }, { VolumeIds: [VolumeId] })

    return VolumeId
  }

  /** Returns the machine's console output, and whether it is up to date. AWS has live output only for running Nitro instances. */
  async getConsoleOutput({ id, state, type }: DeployedInstance) {
    const described = new ec2.DescribeInstanceTypesCommand({ InstanceTypes: [type as ec2._InstanceType] })
    const { InstanceTypes = [] } = state === 'running' ? await this.client.send(described) : {}
    const isLatest = InstanceTypes[0]?.Hypervisor === 'nitro'
    const request = isLatest ? { InstanceId: id, Latest: true } : { InstanceId: id }
    const { Output = '' } = await this.client.send(new ec2.GetConsoleOutputCommand(request))

    return { text: Buffer.from(Output, 'base64').toString('utf8'), isLatest }
  }

  async startInstance(instanceId: string): Promise<void> {
    const InstanceIds = [instanceId]
    await this.client.send(new ec2.StartInstancesCommand({ InstanceIds }))
    await ec2.waitUntilInstanceRunning({ client: this.client, maxWaitTime: waitSeconds }, { InstanceIds })
  }

  async deleteVolume(id: string): Promise<void> {
    await ec2.waitUntilVolumeAvailable({ client: this.client, maxWaitTime: waitSeconds }, { VolumeIds: [id] })
    await this.client.send(new ec2.DeleteVolumeCommand({ VolumeId: id }))
  }

  /** Returns the machine's public IP address. For a stopped machine, EC2 omits it, so the Elastic IP is looked up instead. */
  async #address({ InstanceId = '', PublicIpAddress }: ec2.Instance): Promise<string | null> {
    if (PublicIpAddress !== undefined) return PublicIpAddress
    const Filters = [{ Name: 'instance-id', Values: [InstanceId] }]
    const { Addresses = [] } = await this.client.send(new ec2.DescribeAddressesCommand({ Filters }))
    return Addresses[0]?.PublicIp ?? null
  }
}
