import { CfnDeletionPolicy, CfnParameter, type CfnResource, Fn, Stack, Validations } from 'aws-cdk-lib'
import * as ec2 from 'aws-cdk-lib/aws-ec2'
import * as iam from 'aws-cdk-lib/aws-iam'
import { Construct } from 'constructs'
import { canonicalAccountId, dataDeviceName, type StackSettings, ubuntuImagePattern } from './settings.ts'

/** The size of the root disk. It has the system, 1 GiB of swap, and two builds of the shop. */
const rootGiB = 10
const disk = { volumeType: 'gp3', encrypted: true }
const anywhere = '0.0.0.0/0'

/** `userData` is the machine's boot script. Changing the script makes AWS restart the machine, but keeps its disks. */
type MachineProps = StackSettings & { userData: string }

/** Gives a resource a new name ("Data2") after a lost machine is replaced, so that CloudFormation creates the resource again. */
export const withGenerationSuffix = (name: string, { generation }: StackSettings): string =>
  generation === 1 ? name : name + generation

/**
 * An EC2 instance with a fixed IP address in the default VPC. It uses `CfnInstance`, because the CDK's `Instance` always creates
 * an IAM role, which AWS student accounts (Learner Lab) forbid.
 */
export class ShopInstance extends Construct {
  readonly instance: ec2.CfnInstance
  readonly elasticIp: ec2.CfnEIP

  constructor(scope: Construct, id: string, props: MachineProps) {
    super(scope, id)
    const type = new ec2.InstanceType(props.instanceType)
    if (type.architecture !== ec2.InstanceArchitecture.X86_64) {
      throw new Error(`instanceType must be x86, which Node is installed for, got ${props.instanceType}`)
    }

    this.instance = new ec2.CfnInstance(this, withGenerationSuffix('Instance', props), {
      imageId: props.ami ?? this.#image(props.environment !== null),
      instanceType: props.instanceType,
      securityGroupIds: [this.#securityGroup(props).attrGroupId],
      userData: Fn.base64(props.userData),
      // Under sustained load, a burstable instance is throttled instead of charged extra.
      creditSpecification: type.isBurstable() ? { cpuCredits: 'standard' } : undefined,
      // Only processes on the machine itself can read its credentials, and only with a session token.
      metadataOptions: { httpEndpoint: 'enabled', httpTokens: 'required', httpPutResponseHopLimit: 1 },
      blockDeviceMappings: [
        { deviceName: '/dev/sda1', ebs: { ...disk, volumeSize: rootGiB, deleteOnTermination: true } },
      ],
      iamInstanceProfile: props.instanceProfile ?? this.#profile(props),
      keyName: props.ssh?.keyPair,
      availabilityZone: props.dataVolume?.zone,
    })

    Validations.of(this.instance).acknowledge(
      { id: 'CloudFormation-Validate::W9010', reason: 'an image that changed by itself would be another machine' },
      { id: 'CloudFormation-Validate::W3010', reason: 'the zone is that of a volume that is there already' },
    )

    const target = { instanceId: this.instance.ref }
    this.elasticIp = new ec2.CfnEIP(this, 'Address', { domain: 'vpc', ...(props.database === null && target) })

    // A shop with an external database can replace a lost machine. Each new machine gets its own CloudFormation resource for the
    // IP address association. With a shared resource, a rollback would try to attach the address to the lost machine.
    if (props.database !== null) {
      new ec2.CfnEIPAssociation(this, withGenerationSuffix('Association', props), {
        ...target,
        allocationId: this.elasticIp.attrAllocationId,
      })
    }
  }

  /** Creates an instance profile that may read only the shop's SSM parameters. Returns undefined if there are none. */
  #profile({ database, adminToken }: MachineProps): string | undefined {
    const arnOf = (name: string) =>
      Stack.of(this).formatArn({ service: 'ssm', resource: `parameter/${name.replace(/^\//, '')}` })
    const resources = [database, adminToken].filter(name => name !== null).map(arnOf)
    if (resources.length === 0) return undefined

    const read = new iam.PolicyDocument({
      statements: [new iam.PolicyStatement({ actions: ['ssm:GetParameter'], resources })],
    })
    const role = new iam.Role(this, 'Role', {
      assumedBy: new iam.ServicePrincipal('ec2.amazonaws.com'),
      inlinePolicies: { read },
    })

    return new iam.CfnInstanceProfile(this, 'Profile', { roles: [role.roleName] }).ref
  }

  #securityGroup({ port, domain, ssh }: MachineProps): ec2.CfnSecurityGroup {
    const tcp = (port: number, cidrIp: string, description: string) => {
      return { ipProtocol: 'tcp', fromPort: port, toPort: port, cidrIp, description }
    }

    return new ec2.CfnSecurityGroup(this, 'SecurityGroup', {
      groupDescription: 'Bazaar: the public port, and nothing else',
      securityGroupIngress: [
        tcp(port, anywhere, 'The shop'),
        ...(domain === null ? [] : [tcp(443, anywhere, 'The shop, with HTTPS')]),
        ...(ssh === null ? [] : [tcp(22, ssh.from, 'ssh for its owner')]),
      ],
    })
  }

  /**
   * Returns the id of the newest Ubuntu 24.04 image, or a template parameter if there are no AWS credentials.
   * The CDK caches the id in cdk.context.json, because a changed image id would make CloudFormation replace the machine.
   */
  #image(hasAccount: boolean): string {
    if (!hasAccount) {
      const description = 'Ubuntu 24.04 for amd64; looked up when there are credentials'
      return new CfnParameter(this, 'Image', { type: 'AWS::EC2::Image::Id', description }).valueAsString
    }

    return ec2.MachineImage.lookup({ name: ubuntuImagePattern, owners: [canonicalAccountId] }).getImage(this).imageId
  }
}

/** The size of a new volume. It has room for about 8 million orders, and can be enlarged later. */
const sizeGiB = 4

/** The volume with the orders. It stays when the machine or the stack is deleted. */
export class DataVolume extends Construct {
  readonly id: string
  readonly attachment: ec2.CfnVolumeAttachment

  /** @param existing the volume of an earlier stack, or null for a new volume */
  constructor(scope: Construct, id: string, instance: ec2.CfnInstance, existing: StackSettings['dataVolume']) {
    super(scope, id)
    const blank = { ...disk, availabilityZone: instance.attrAvailabilityZone, size: sizeGiB }
    this.id = existing?.id ?? retained(new ec2.CfnVolume(this, 'Volume', blank)).ref
    const both = { instanceId: instance.ref, volumeId: this.id }

    // The attachment is retained on deletion, because CloudFormation would hang trying to detach a mounted volume. AWS detaches
    // the volume itself once the machine has shut down.
    this.attachment = retained(new ec2.CfnVolumeAttachment(this, 'Attachment', { ...both, device: dataDeviceName }))
  }
}

/** Keeps the resource when the stack is deleted, but not when the first deployment fails, because there are no orders yet. */
function retained<Resource extends CfnResource>(resource: Resource): Resource {
  resource.cfnOptions.deletionPolicy = CfnDeletionPolicy.RETAIN_EXCEPT_ON_CREATE
  resource.cfnOptions.updateReplacePolicy = CfnDeletionPolicy.RETAIN
  return resource
}
