import { Tags } from 'aws-cdk-lib'
import * as dlm from 'aws-cdk-lib/aws-dlm'
import type * as ec2 from 'aws-cdk-lib/aws-ec2'
import * as iam from 'aws-cdk-lib/aws-iam'
import { Construct } from 'constructs'
import type { StackSettings } from './settings.ts'
import { withGenerationSuffix } from './shop-instance.ts'

const keptSnapshots = 7

/**
 * Has Data Lifecycle Manager take a snapshot of the data volume every day.
 *
 * The policy finds the volume through the instance. The volume's own tags wouldn't do: CloudFormation can't tag a
 * reused volume, and the kept volumes of earlier stacks with the same name have the same tags.
 */
export class DailySnapshots extends Construct {
  constructor(scope: Construct, id: string, instance: ec2.CfnInstance, settings: StackSettings) {
    super(scope, id)
    const role = new iam.Role(this, 'Role', {
      assumedBy: new iam.ServicePrincipal('dlm.amazonaws.com'),
      managedPolicies: [iam.ManagedPolicy.fromAwsManagedPolicyName('service-role/AWSDataLifecycleManagerServiceRole')],
    })

    // `bazaar deploy` lists a stack's snapshots by these tags, and restores one in the tagged zone.
    const stackTag = { key: 'bazaar:stack', value: settings.stackName }
    const zoneTag = { key: 'bazaar:zone', value: instance.attrAvailabilityZone }
    const schedule = {
      name: 'Daily',
      createRule: { interval: 24, intervalUnit: 'HOURS', times: ['03:00'] },
      retainRule: { count: keptSnapshots },
      tagsToAdd: [{ key: 'Name', value: settings.stackName }, stackTag, zoneTag],
    }

    // AWS refuses two policies with the same target, and a replaced instance's policy is deleted after the new one exists.
    const targetTag = { key: 'bazaar:snapshots', value: `${settings.stackName}/${settings.generation}` }
    Tags.of(instance).add(targetTag.key, targetTag.value)

    // Each instance gets its own policy. With a shared one, a rollback would ask for the lost instance's zone.
    new dlm.CfnLifecyclePolicy(this, withGenerationSuffix('Policy', settings), {
      description: `Daily snapshots of the orders of ${settings.stackName}`,
      state: 'ENABLED',
      executionRoleArn: role.roleArn,
      policyDetails: {
        policyType: 'EBS_SNAPSHOT_MANAGEMENT',
        resourceTypes: ['INSTANCE'],
        targetTags: [targetTag],
        parameters: { excludeBootVolume: true },
        schedules: [schedule],
      },
    })
  }
}

/** A Learner Lab can't create the role, and its stacks are the ones that bring their own instance profile. */
export function hasDailySnapshots({ snapshots, domain, instanceProfile }: StackSettings): boolean {
  return snapshots === null ? domain !== null && instanceProfile === null : snapshots === 'on'
}

export function describeDailySnapshots(settings: StackSettings): string {
  if (hasDailySnapshots(settings)) return `daily; the last ${keptSnapshots} are kept, and outlive the stack`
  if (settings.snapshots === 'off') return 'off'

  const reason = settings.domain === null ? 'has no domain' : 'has its own instance profile'
  return (
    `none, because the stack ${reason}. If your account can create roles, ` +
    'deploy again with -c snapshots=on (bazaar deploy: --snapshots on)'
  )
}
