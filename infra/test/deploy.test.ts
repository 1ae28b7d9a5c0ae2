import { type ChildProcess, execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as ec2 from '@aws-sdk/client-ec2'
import { PutParameterCommand, SSMClient } from '@aws-sdk/client-ssm'
import t from 'tap'
import { TestRepository } from '../../test/support/deploy/repository.ts'
import { copyBuiltRepo } from '../../test/support/test-shop.ts'
import {
  findFreeLoopbackPort,
  hasMoto,
  MockAws,
  mockImageId,
  type ProcessResult,
  region,
  repositoryRoot,
  runToCompletion,
  spawnTiedToParent,
} from './mock-aws.ts'

if (!hasMoto()) {
  t.pass('deployments', { skip: 'needs moto (python3 -m moto.server)' })
} else {
  const folder = mkdtempSync(join(tmpdir(), 'bazaar-aws-'))
  t.teardown(() => rmSync(folder, { recursive: true, force: true }))
  const repository = join(folder, 'repository')

  const git = (...words: string[]) => {
    const author = ['-c', 'user.name=Test', '-c', 'user.email=test@localhost', '-c', 'commit.gpgsign=false']
    return execFileSync('git', ['-C', repository, ...author, ...words], { encoding: 'utf8' }).trim()
  }

  execFileSync('git', ['init', '--quiet', repository])
  const commitOnce = () => git('commit', '--quiet', '--allow-empty', '--message', 'one') || git('rev-parse', 'HEAD')
  const first = commitOnce()

  // The second one reads what the shop of this checkout writes.
  const entries = 'packages/client/src/log-entry.ts'
  cpSync(join(repositoryRoot, entries), join(repository, entries))
  git('add', '--all')
  const second = commitOnce()

  const aws = await MockAws.start(folder)
  t.teardown(() => aws.stop())
  const clone = new TestRepository(join(folder, 'clone'))
  await clone.create()

  // test/deploy/ec2-instance.test.ts tries a whole build.
  await clone.addBuildOutput()
  const infra = join(clone.directory, 'infra')
  const port = await findFreeLoopbackPort()
  const settings = ['--repository', `file://${repository}`, '--port', String(port)]
  const environment = aws.getEnv()
  const deploy = (...words: string[]) =>
    runToCompletion(process.execPath, ['bin/deploy.ts', ...words], infra, environment)
  const cdk = (...words: string[]) => runToCompletion('node_modules/.bin/cdk', words, infra, environment)

  // Change sets are beyond the imitation.
  const diff = ['diff', '--fail', '--method', 'template']
  const deployNow = ['deploy', '--method', 'direct', '--require-approval', 'never']
  const client = new ec2.EC2Client({
    region,
    endpoint: aws.url,
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
  })
  const live = [{ Name: 'instance-state-name', Values: ['pending', 'running', 'stopped'] }]

  const instances = async () => {
    const { Reservations = [] } = await client.send(new ec2.DescribeInstancesCommand({ Filters: live }))
    return Reservations.flatMap(({ Instances = [] }) => Instances)
  }

  const volumes = async () => (await client.send(new ec2.DescribeVolumesCommand({}))).Volumes ?? []
  const ok = ({ status, stdout, stderr }: ProcessResult) => (status === 0 ? '' : `${stdout}\n${stderr}`)

  let synthesised: unknown
  await t.test('in a fresh clone, cdk works after the command of the README, without credentials', async t => {
    const { AWS_ACCESS_KEY_ID: _, AWS_SECRET_ACCESS_KEY: __, AWS_REGION: ___, ...without } = environment
    const env = { ...without, npm_config_cache: join(folder, 'npm') }
    const [command = ''] =
      /^\S+bazaar install --aws/m.exec(readFileSync(join(repositoryRoot, 'README.md'), 'utf8')) ?? []
    t.not(command, '', 'the README names it')

    const advice = { status: 1, stderr: new RegExp(`are not installed: run ${command} `) }
    t.match(await runToCompletion('npx', ['cdk', 'synth'], infra, env), advice)
    t.match(await runToCompletion(process.execPath, ['bin/app.ts'], infra, env), advice)

    if (process.env.BAZAAR_SOAK === '1') {
      t.equal(ok(await runToCompletion('sh', ['-c', command], clone.directory, environment)), '')
    } else {
      // The command takes a minute, and has already run in this checkout. So the clone takes over what it has installed here.
      copyBuiltRepo(repositoryRoot, clone.directory)
      cpSync(join(repositoryRoot, 'infra/node_modules'), join(infra, 'node_modules'), {
        recursive: true,
        verbatimSymlinks: true,
      })
    }

    const context = { commit: first, repository: `file://${repository}`, port, ami: mockImageId }
    const words = Object.entries(context).flatMap(([key, value]) => ['-c', `${key}=${value}`])
    t.equal(ok(await runToCompletion('npx', ['cdk', 'synth', '--quiet', '--output', folder, ...words], infra, env)), '')
    synthesised = JSON.parse(readFileSync(join(folder, 'Bazaar.template.json'), 'utf8'))
  })

  await t.test('what stands in the way is found before anything is made, with what to do', async t => {
    const refused = async (pattern: RegExp, ...words: string[]) => {
      const { status, stderr } = await deploy(...settings, '--commit', first, ...words)
      t.match({ status, stderr }, { status: 1, stderr: pattern })
    }

    await Promise.all([
      refused(/no key pair lost: it has none/, '--key-pair', 'lost', '--ssh-from', '192.0.2.7/32'),
      refused(/does not offer t2.giant: try --instance-type/, '--instance-type', 't2.giant'),
      refused(/commit 0+ cannot be fetched .*is it pushed/, '--commit', '0'.repeat(40)),
    ])

    const { AWS_ACCESS_KEY_ID: _, ...without } = environment
    const lost = await runToCompletion(
      process.execPath,
      ['bin/deploy.ts', ...settings, '--commit', first],
      infra,
      without,
    )
    t.match(lost, { status: 1, stderr: /no credentials .*in a Learner Lab: .*elsewhere: aws configure/ })
    t.match(await deploy('update', ...settings, first), { status: 1, stderr: /no machine of Bazaar in us-east-1/ })
    t.same(await instances(), [])
    t.same(await volumes(), [])
  })

  await t.test('bazaar deploy makes one t2.micro with the user-data, and waits for its shop', async t => {
    const shop = startShop()
    t.teardown(() => stopShop(shop))
    const { status, stdout, stderr } = await deploy(...settings, '--commit', first)
    t.equal(status, 0, stderr)
    t.match(stdout, /ready, with 12 products$/m)
    t.match(stdout, new RegExp(`the shop +http://[0-9.]+:${port}`))
    t.same(await aws.getTemplate('Bazaar'), synthesised, 'as plain cdk makes it')
    t.match(stdout, /^encryption +none: .* --domain shop\.example$/m)

    const [machine, ...others] = await instances()
    t.same(others, [])
    t.match(machine, { InstanceType: 't2.micro', ImageId: mockImageId, State: { Name: 'running' } })

    const question = { InstanceId: machine?.InstanceId, Attribute: 'userData' } as const
    const { UserData } = await client.send(new ec2.DescribeInstanceAttributeCommand(question))
    const userData = Buffer.from(UserData?.Value ?? '', 'base64').toString('utf8')
    t.match(userData, `readonly COMMIT='${first}'`)
    t.match(userData, '[scripts-user, always]')

    const replicas = (await deploy('status')).stdout.matchAll(/order-\d +(\w+) +at \d+, 0 behind/g)
    t.same(Array.from(replicas, ([, role]) => role).sort(), ['follower', 'follower', 'leader'])
  })

  await t.test('by plain cdk as well, nothing differs from what runs, and another commit does', async t => {
    const [same, other] = await Promise.all(
      // Two may not synthesise into one folder at a time.
      [first, second].map(commit => cdk(...diff, '--context', `commit=${commit}`, '--output', join(folder, commit))),
    )
    t.equal(ok(same as ProcessResult), '')
    t.equal(other?.status, 1)

    const known = JSON.parse(readFileSync(join(infra, 'cdk.context.json'), 'utf8'))
    const remembered = new Set([String(port), `file://${repository}`, mockImageId])
    t.same(new Set(Object.values(known)), remembered, 'settings and image are remembered')
  })

  await t.test('the console is shown, with what it lacks', async t => {
    t.match(await deploy('logs'), {
      status: 0,
      stdout: /./,
      stderr: /^bazaar: of a t2\.micro .* only the minutes after/,
    })
  })

  let snapshot = ''
  await t.test('a backup is a snapshot of the volume with the orders, and tells the way back', async t => {
    const { status, stdout, stderr } = await deploy('backup')
    t.equal(status, 0, stderr)
    const { Snapshots = [] } = await client.send(new ec2.DescribeSnapshotsCommand({ OwnerIds: ['self'] }))
    const [volume] = (await dataVolumes()).slice(1)
    const made = Snapshots.filter(({ VolumeId }) => VolumeId === volume)
    t.match(made, [{ State: 'completed' }])

    snapshot = made[0]?.SnapshotId ?? ''
    t.match(stdout, `bazaar deploy restore ${snapshot}`)
    t.match(await deploy('restore', snapshot), { status: 1, stderr: /has a volume: take it down with bazaar/ })
  })

  await t.test('a shop with orders on its volume is not given a database', async t => {
    const refusal = { status: 1, stderr: /has its orders on its volume: .* run bazaar backup and bazaar restore/ }
    t.match(await deploy('--database', '/bazaar/database', '--commit', first), refusal)
  })

  await t.test('destroy asks, and leaves nothing but the volume with the orders', async t => {
    t.match(await deploy('destroy'), { status: 1, stderr: /say --yes/ })
    const { status, stdout, stderr } = await deploy('destroy', '--yes')
    t.equal(status, 0, stderr)

    const [count, volume] = await dataVolumes()
    t.equal(count, 1)
    t.match(stdout, new RegExp(`${volume} is kept: bazaar deploy --data-volume ${volume} --zone us-east-1`))
    t.same(await instances(), [])

    const { SecurityGroups = [] } = await client.send(new ec2.DescribeSecurityGroupsCommand({}))
    t.same(
      SecurityGroups.map(({ GroupName }) => GroupName),
      ['default'],
    )

    const known = readFileSync(join(infra, 'cdk.context.json'), 'utf8')
    t.notMatch(known, mockImageId, 'the next machine is made of the newest image of its day')
  })

  await t.test('restore makes a machine with a volume of the snapshot, and the old one stays', async t => {
    const [old] = await volumes()
    t.match(await deploy('restore', 'vol-1'), { status: 2, stderr: /restore needs the id of a snapshot/ })
    const shop = startShop()
    t.teardown(() => stopShop(shop))
    t.equal(ok(await deploy('restore', snapshot, '--commit', first)), '')
    t.equal((await dataVolumes())[0], 2)

    const found = await volumes()
    const kept = found.find(({ VolumeId }) => VolumeId === old?.VolumeId)
    t.equal(kept?.State, 'available')

    const made = found.find(({ SnapshotId }) => SnapshotId === snapshot)
    t.match(made, { State: 'in-use', AvailabilityZone: old?.AvailabilityZone, Encrypted: true })
  })

  await t.test('destroy --with-data deletes the volumes as well, and what was remembered of them', async t => {
    const memory = join(infra, 'cdk.context.json')
    const { dataVolume, zone, ...known } = JSON.parse(readFileSync(memory, 'utf8'))
    t.match([dataVolume, zone], [/^vol-/, /^us-east-1/])
    t.equal(ok(await deploy('destroy', '--yes', '--with-data')), '')
    t.same(await volumes(), [])

    const kept = Object.entries(known).filter(([key]) => !key.startsWith('ami:'))
    t.same(JSON.parse(readFileSync(memory, 'utf8')), Object.fromEntries(kept))
  })

  const soak = { skip: process.env.BAZAAR_SOAK !== '1' && 'needs --soak' }
  // Last, for the imitation loses sight of a machine that was updated, and cannot destroy it.
  await t.test('another commit is an update of the same machine and volume', soak, async t => {
    t.equal(ok(await cdk(...deployNow, '--context', `commit=${first}`)), '')
    const [before] = await instances()
    const [, volume] = await dataVolumes()
    const shop = startShop()
    t.teardown(() => stopShop(shop))

    const { status, stderr } = await deploy('update', second)
    t.equal(status, 0, stderr)
    t.match(stderr, `Bazaar.Commit = ${second}`)
    t.same(
      (await instances()).map(({ InstanceId }) => InstanceId),
      [before?.InstanceId],
    )
    t.same(await dataVolumes(), [1, volume])

    const refusal = { status: 1, stderr: /has a log in format 2, and commit \w+ reads no newer one than 1/ }
    t.match(await deploy('update', first), refusal, 'there is no way back')
  })

  await t.test(
    'a machine and a volume that were deleted behind CloudFormation are replaced, at the same address',
    soak,
    async t => {
      const ssm = new SSMClient({ region, endpoint: aws.url, credentials: client.config.credentials })
      const Value = 'postgres://shop:sesame@db.example/shop'
      await ssm.send(new PutParameterCommand({ Name: '/bazaar/database', Type: 'SecureString', Value }))
      const shop = startShop()
      t.teardown(() => stopShop(shop))

      const stack = ['-c', 'stack=Fire', '-c', `commit=${second}`]
      const outputsOf = ({ stderr }: ProcessResult) =>
        Object.fromEntries(Array.from(stderr.matchAll(/^Fire\.(\w+) = (.*)/gm), it => it.slice(1)))

      const burn = async ({ InstanceId, DataVolumeId }: Record<string, string>) => {
        await client.send(new ec2.TerminateInstancesCommand({ InstanceIds: [InstanceId ?? ''] }))
        await client.send(new ec2.DeleteVolumeCommand({ VolumeId: DataVolumeId }))
      }

      const lost = outputsOf(await cdk(...deployNow, ...stack, '-c', 'database=/bazaar/database', '-c', 'orders=token'))
      await burn(lost)
      t.match(await cdk(...deployNow, ...stack), { status: 1, stderr: /Fire has its orders in the database of / })

      const byCdk = outputsOf(await cdk(...deployNow, ...stack, '-c', 'database=/bazaar/database'))
      t.match(byCdk, { Url: lost.Url, Generation: '2', Orders: 'token' })
      await burn(byCdk)
      const ended = await deploy('--stack', 'Fire', '--database', '/bazaar/database', '--commit', second)
      t.equal(ok(ended), '')
      t.match(ended.stdout, /orders: in db\.example; the volume is gone/)
      t.notMatch(ended.stdout + ended.stderr + JSON.stringify(await aws.getTemplate('Fire')), 'sesame')

      const { InstanceId, DataVolumeId, Url } = outputsOf(ended)
      t.equal(Url, lost.Url)
      t.ok(
        (await instances()).some(it => it.InstanceId === InstanceId),
        'a new machine runs',
      )
      t.match(
        (await volumes()).find(({ VolumeId }) => VolumeId === DataVolumeId),
        { State: 'in-use' },
      )
    },
  )

  /** How many volumes with orders there are, and the first one's id. */
  async function dataVolumes(): Promise<[number, string | undefined]> {
    const found = (await volumes()).filter(({ Tags = [] }) => Tags.some(({ Key }) => Key === 'bazaar:stack'))
    return [found.length, found[0]?.VolumeId]
  }

  /** The imitation gives out addresses of loopback: a shop on this machine answers on any of them. */
  function startShop(): ChildProcess {
    const words = ['up', '--host', '0.0.0.0', '--port', String(port), '--data', join(folder, 'data')]
    return spawnTiedToParent(
      process.execPath,
      [join(repositoryRoot, 'packages/cli/dist/main.js'), ...words],
      process.env,
    )
  }

  async function stopShop(shop: ChildProcess): Promise<void> {
    const exit = new Promise(resolve => shop.once('exit', resolve))
    shop.kill('SIGINT')
    await exit
  }
}
