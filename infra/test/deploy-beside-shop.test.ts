import { cpSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { format } from 'node:util'
import * as ec2 from '@aws-sdk/client-ec2'
import { PutParameterCommand, SSMClient } from '@aws-sdk/client-ssm'
import t, { type Test } from 'tap'
import { TestRepository } from '../../test/support/deploy/repository.ts'
import { mockModule } from '../../test/support/mock-module.ts'
import { createTempDirectory } from '../../test/support/temp-directory.ts'
import { copyBuiltRepo } from '../../test/support/test-shop.ts'
import { readChoices } from '../lib/deploy/deployed-choices.ts'
import { hasMoto, MockAws, region, repositoryRoot, runToCompletion } from './mock-aws.ts'

if (!hasMoto()) {
  t.pass('a trial beside a shop', { skip: 'needs moto (python3 -m moto.server)' })
} else {
  const tempDir = createTempDirectory()
  const clone = new TestRepository(join(tempDir, 'clone'))
  const [aws] = await Promise.all([MockAws.start(tempDir), clone.create()])
  t.teardown(() => aws.stop())

  const infra = join(clone.directory, 'infra')
  const contextFile = join(infra, 'cdk.context.json')
  copyBuiltRepo(repositoryRoot, clone.directory)
  const copyOptions = { recursive: true, verbatimSymlinks: true }
  cpSync(join(repositoryRoot, 'infra/node_modules'), join(infra, 'node_modules'), copyOptions)

  // With this environment, the AWS SDK in this process talks to the mock too.
  process.env = { ...aws.getEnv(), npm_config_cache: join(tempDir, 'npm') }
  const client = new ec2.EC2Client({})

  // The mock boots no instance, so there is no shop whose readiness could be checked.
  await mockModule(pathToFileURL(join(infra, 'lib/deploy/cdk.ts')).href, { isShopReady: async () => true })
  const { runDeployCommand } = await import(join(infra, 'lib/deploy/command.ts'))

  /** Runs `bazaar deploy`, which must succeed, and returns its own output. */
  const deploy = async (t: Test, ...args: string[]): Promise<string> => {
    const captures = [t.capture(console, 'log'), t.capture(console, 'error')]
    const status = await runDeployCommand(args)
    for (const capture of captures) capture.restore()

    const output = captures.flatMap(({ calls }) => calls.map(call => format(...call.args))).join('\n')
    t.equal(status, 0, `bazaar deploy ${args.join(' ')}`, { output })
    return output
  }

  const npxCdk = async (t: Test, ...args: string[]): Promise<void> => {
    const { status, stderr } = await runToCompletion('npx', ['cdk', ...args], infra, process.env)
    t.equal(status, 0, `npx cdk ${args.join(' ')}`, { stderr })
  }

  const listVolumes = async (stack: string) => {
    const Filters = [{ Name: 'tag:bazaar:stack', Values: [stack] }]
    return (await client.send(new ec2.DescribeVolumesCommand({ Filters }))).Volumes ?? []
  }

  const readShop = async () => ({ template: await aws.getTemplate('Bazaar'), volumes: await listVolumes('Bazaar') })

  const readOptions = async (stack: string) => {
    const template = (await aws.getTemplate(stack)) as { Outputs: Record<string, { Value: string }> }
    return { ...readChoices(JSON.stringify(template)), commit: template.Outputs.Commit?.Value }
  }

  const readSavedForShop = () => {
    const { 'signIn:BazaarTrial': _, ...saved } = JSON.parse(readFileSync(contextFile, 'utf8'))
    return saved
  }

  await aws.createKeyPair('owner')
  const token = { Name: '/bazaar/token', Type: 'SecureString', Value: 'x'.repeat(64) } as const
  await new SSMClient({}).send(new PutParameterCommand(token))

  const shopOptions = { domain: 'shop.localhost', adminToken: token.Name, keyPair: 'owner', sshFrom: '192.0.2.7/32' }
  const trialOptions = { domain: '', adminToken: '', sshFrom: '192.0.2.8/32' }

  await t.test('a shop is deployed with a domain, a token and a key pair', async t => {
    const { domain, adminToken, keyPair, sshFrom } = shopOptions
    const shell = ['--key-pair', keyPair, '--ssh-from', sshFrom]
    await deploy(
      t,
      '--repository',
      `file://${clone.directory}`,
      '--domain',
      domain,
      '--admin-token',
      adminToken,
      ...shell,
    )

    t.hasStrict(await readOptions('Bazaar'), { ...shopOptions, orders: 'token', commit: await clone.head() })
    t.equal((await listVolumes('Bazaar')).length, 1)
  })

  await t.test("the walkthrough's trial changes neither the shop nor its saved options", async t => {
    const [shop, saved] = [await readShop(), readSavedForShop()]

    // The mock doesn't support change sets.
    const deployNow = ['deploy', '--method', 'direct', '--require-approval', 'never']
    await npxCdk(t, ...deployNow, '-c', 'stack=BazaarTrial', '-c', `sshFrom=${trialOptions.sshFrom}`)
    t.hasStrict(await readOptions('BazaarTrial'), { ...trialOptions, orders: '' })

    await npxCdk(t, 'destroy', '--force', '-c', 'stack=BazaarTrial')
    t.match(await deploy(t, 'destroy', '--with-data', '--stack', 'BazaarTrial', '--yes'), /^vol-\w+ was deleted$/m)

    t.strictSame(await listVolumes('BazaarTrial'), [])
    t.strictSame(await readShop(), shop)
    t.strictSame(readSavedForShop(), saved)
  })

  await t.test("a trial from bazaar deploy takes over the saved options, but doesn't change the shop", async t => {
    const shop = await readShop()
    const output = await deploy(t, '--stack', 'BazaarTrial', '--ssh-from', trialOptions.sshFrom)
    t.match(output, /^leaving out --admin-token, --domain \(cdk: adminToken, domain\), saved for Bazaar in us-east-1;/m)
    t.hasStrict(await readOptions('BazaarTrial'), trialOptions)

    await deploy(t, 'destroy', '--with-data', '--stack', 'BazaarTrial', '--yes')
    t.strictSame(await readShop(), shop)
    await npxCdk(t, 'diff', '--fail', '--method', 'template', '-c', 'stack=Bazaar')
  })

  await t.test('the printed restore brings the same shop back in a new clone', async t => {
    const options = await readOptions('Bazaar')
    const backup = await deploy(t, 'backup', '--stack', 'Bazaar')
    const [destroy = [], restore = []] = await Promise.all(
      [...backup.matchAll(/^bazaar deploy (.*)$/gm)].map(async ([, command]) => {
        const { stdout } = await runToCompletion('sh', ['-c', `printf '%s\\n' ${command}`], tempDir, process.env)
        return stdout.split('\n').slice(0, -1)
      }),
    )
    t.strictSame(destroy, ['destroy', '--region', region, '--stack', 'Bazaar'])
    await deploy(t, ...destroy, '--yes')

    // A new clone has no context file, and has moved on to another commit.
    rmSync(contextFile)
    await clone.appendAndCommit('README.md', '\n')
    await deploy(t, ...restore)
    t.strictSame(await readOptions('Bazaar'), options)

    const attached = (await listVolumes('Bazaar')).filter(({ State }) => State === 'in-use')
    t.strictSame(
      attached.map(({ SnapshotId }) => SnapshotId),
      [restore[1]],
    )

    const output = await deploy(t, 'destroy', '--with-data', '--yes')
    t.match(output, `aws ec2 delete-snapshot --region ${region} --snapshot-id ${restore[1]}`)
  })
}
