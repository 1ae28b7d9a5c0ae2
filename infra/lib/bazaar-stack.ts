import { createHash } from 'node:crypto'
import * as cdk from 'aws-cdk-lib'
import { Construct } from 'constructs'
import { missingRepositoryMessage, type StackSettings } from './settings.ts'
import { DataVolume, ShopInstance, withGenerationSuffix } from './shop-instance.ts'
import { renderUserData } from './user-data.ts'

/** How long a machine may take from boot until its shop takes orders. Ten minutes is usual, more with a long order log. */
const openingTimeoutSeconds = 3600

/**
 * A shop on one machine, with the orders on a volume of their own. The deployment succeeds only if the machine reports that its
 * shop takes orders. Otherwise, it fails with the machine's error message.
 *
 * With LegacyStackSynthesizer, the account needs no `cdk bootstrap`, which AWS's accounts for students (Learner Lab) forbid.
 */
export class BazaarStack extends cdk.Stack {
  constructor(scope: Construct, settings: StackSettings) {
    super(scope, settings.stackName, {
      description: 'Bazaar: takes orders for a shop and does not lose them.',
      synthesizer: new cdk.LegacyStackSynthesizer(),
      env: settings.environment ?? undefined,
    })
    if (settings.repository === '' && settings.environment !== null)
      cdk.Annotations.of(this).addError(missingRepositoryMessage)
    const asked = { description: 'The address that the machine clones', allowedPattern: "https?://[^\\s'@]+" }
    const repository = settings.repository || new cdk.CfnParameter(this, 'Repository', asked).valueAsString

    // A WaitCondition makes CloudFormation wait until the machine reports success, but runs only once per resource name. So its
    // name includes this hash of the boot script, which changes with each commit.
    const digest = createHash('sha256')
      .update(renderUserData(settings, withGenerationSuffix('', settings)))
      .digest('hex')
      .slice(0, 12)
    const opening = new Construct(this, 'Opening')
    const signal = new cdk.CfnWaitConditionHandle(opening, `Handle${digest}`).ref
    const machine = new ShopInstance(this, 'Machine', {
      ...settings,
      userData: renderUserData({ ...settings, repository }, signal),
    })
    const volume = new DataVolume(this, withGenerationSuffix('Data', settings), machine.instance, settings.dataVolume)
    const wait = { handle: signal, timeout: String(openingTimeoutSeconds), count: 1 }
    const sale = new cdk.CfnWaitCondition(opening, `Sale${digest}`, wait)

    // Start waiting for the machine's success report only when the machine, its IP address and its volume exist.
    for (const needed of [machine.instance, machine.elasticIp, volume.attachment]) sale.addResourceDependency(needed)
    // `bazaar deploy` finds the machine and the volume by these tags.
    const tags = { Name: settings.stackName, 'bazaar:stack': settings.stackName }
    for (const [key, value] of Object.entries(tags)) cdk.Tags.of(this).add(key, value)
    cdk.Tags.of(machine.instance).add('bazaar:commit', settings.commit)
    cdk.Tags.of(machine.instance).add('bazaar:port', String(settings.port))
    if (settings.domain !== null) cdk.Tags.of(machine.instance).add('bazaar:domain', settings.domain)
    this.#outputs(settings, machine, volume)
  }

  #outputs(settings: StackSettings, machine: ShopInstance, volume: DataVolume): void {
    const port = settings.port === 80 ? '' : `:${settings.port}`
    const plainUrl = `http://${machine.elasticIp.ref}${port}`
    const url = settings.domain === null ? plainUrl : `https://${settings.domain}`
    const output = (name: string, description: string, value: string) =>
      new cdk.CfnOutput(this, name, { description, value })
    output('Url', 'The shop', url)
    output('PlainUrl', 'Tells without encryption whether it is open', plainUrl)
    output('Session', 'Opens a session on the machine', sessionCommand(settings, machine, this.region))
    output('Benchmark', 'Measures its look-ups, and buys nothing', `bazaar bench --url ${url} --p 0`)
    output('InstanceId', 'The machine', machine.instance.ref)
    output('DataVolumeId', 'The volume with the orders, which outlives the stack', volume.id)
    output('Commit', 'What runs', settings.commit)

    // The next deployment reads the following stack outputs, to learn this deployment's settings.
    const { database, variables, generation, dataVolume } = settings
    if (database !== null) {
      output('Database', 'The parameter with the address of the database that has the orders', database)
    }

    if (variables.BAZAAR_ORDERS !== undefined) output('Orders', 'Who may order', variables.BAZAAR_ORDERS)
    if (generation > 1) output('Generation', 'How many machines the stack has had', String(generation))
    if (dataVolume !== null) {
      output('DataVolumeZone', 'Where the volume is, which the machine has taken over', dataVolume.zone)
    }
  }
}

function sessionCommand({ instanceProfile, ssh }: StackSettings, machine: ShopInstance, region: string): string {
  // AWS's accounts for students (Learner Lab) have a key pair `vockey`, whose file is called labsuser.pem.
  const keyFile = ssh?.keyPair === 'vockey' ? 'labsuser.pem' : `${ssh?.keyPair}.pem`
  if (ssh !== null) return `ssh -i ${keyFile} ubuntu@${machine.elasticIp.ref}`
  if (instanceProfile !== null) return `aws ssm start-session --region ${region} --target ${machine.instance.ref}`
  return 'none was asked for: deploy with instanceProfile, or with keyPair and sshFrom'
}
