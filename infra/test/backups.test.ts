import t from 'tap'
import { volumeId, zone } from './fake-account.ts'
import { createAccount, deployWith, synthesize } from './fake-cdk.ts'

const domain = 'shop.localhost'
const AlarmTopic = 'arn:aws:sns:us-east-1:123456789012:topic'
const backupOutputs = { BackupBucket: 'own', AlarmTopic }

const deployShop = (outputs: object = backupOutputs, context = {}) => deployWith({ domain, ...context }, outputs)

async function loseInstanceAndVolume(...args: Parameters<typeof deployShop>) {
  const account = await deployShop(...args)
  Object.assign(account.responses, { DescribeInstances: {}, DescribeVolumes: {} })
  return account
}

const readRestore = (template: string) => /RESTORE_FROM='(.*?)'\\nexport RESTORE_UNTIL='(.*?)'/.exec(template)?.slice(1)

t.test("after a lost volume, deploying again restores from the stack's bucket", async t => {
  const account = await loseInstanceAndVolume()
  const { errors, template } = await synthesize()
  t.strictSame([errors, readRestore(template)], ['', ['s3://own', '']])
  t.match(template, 'AWS::EC2::Volume"')
  t.match(account.output, /from s3:\/\/own, in its latest state, and starts paused\..*Without --admin-token, /s)

  t.equal(await account.run(), 0)
  t.match(account.output, 'orders: on a new volume, from s3://own\n')
  t.match(account.output, /\nsign in .*starts paused\..*Without --admin-token, you must enter the Stripe API key/s)

  const withoutBackups = await synthesize({ context: { backups: 'off' } })
  t.strictSame(readRestore(withoutBackups.template), ['s3://own', ''], 'even if the backups end')
})

t.test('a surviving volume or a database is used instead of the bucket', async t => {
  const account = await deployShop()
  account.responses.DescribeInstances = {}
  const reusing = await synthesize()
  t.strictSame([reusing.errors, readRestore(reusing.template)], ['', undefined])
  t.match(reusing.template, `"VolumeId": "${volumeId}"`)

  await loseInstanceAndVolume({ ...backupOutputs, Database: '/db' }, { database: '/db' })
  const inDatabase = await synthesize()
  t.strictSame([inDatabase.errors, readRestore(inDatabase.template)], ['', undefined])
})

t.test('if only the volume has failed, the owner is told to terminate the instance', async t => {
  const account = await deployShop()
  account.responses.DescribeVolumes = { Volumes: [{ VolumeId: volumeId, State: 'error' }] }
  const advice = 'terminate the instance first, with aws ec2 terminate-instances --region us-east-1 --instance-ids i-1,'

  await synthesize()
  t.match(account.output, advice)
  await account.run('status')
  t.match(account.output, advice)
  t.strictSame([await account.run(), account.changes], [1, []])
  t.match(account.output, advice)
})

t.test('a commit from before 4.0 keeps the bucket, but has no alarms and never restores', async t => {
  const account = await deployShop()
  account.isCommitOld = true
  const { errors, template } = await synthesize()
  t.strictSame([errors, template.includes('AWS::S3::Bucket'), template.includes('::Alarm')], ['', true, false])

  Object.assign(account.responses, { DescribeInstances: {}, DescribeVolumes: {} })
  t.match((await synthesize()).errors, "is from before 4.0, so it can't restore from s3://own")

  await loseInstanceAndVolume({ BackupBucket: 'own' })
  t.match(
    (await synthesize()).errors,
    'You can pass s3://own instead of a snapshot, but the last deployed commit made no',
  )
})

t.test('restore s3:// deploys onto a new volume, and is never saved', async t => {
  const account = createAccount()
  account.context = { dataVolume: volumeId, zone }
  t.equal(await account.run('restore', 's3://old', '--until', '2026-01-31T14:05:00Z', '--backups', 'off'), 0)
  t.match(
    account.requests.cdk,
    / dataVolume= --context zone= .* restoreFrom=s3:\/\/old --context restoreUntil=2026-01-31T14/,
  )
  t.notMatch(JSON.stringify(account.context), /old|2026/)
  t.strictSame(account.changes, ['cdk'])

  const { template } = await synthesize({ context: { restoreFrom: 's3://old/shop', restoreUntil: 'now' } })
  t.strictSame(readRestore(template), ['s3://old/shop', 'now'])
  t.notMatch(template, /AWS::S3::|s3:Put|s3:Delete/)
})

t.test('the command that a failed restore prints works on the same stack, also beside its old volume', async t => {
  const account = await deployShop()
  account.responses.DescribeInstances = {}
  const source = 's3://own/bazaar-3f9a1c2e7b04-000042-20260131T030000Z.jsonl'
  t.equal(await account.run('restore', source, '--until', 'now', '--region', 'us-east-1', '--stack', 'Bazaar'), 0)
  t.match(account.output, `${volumeId} was kept: `)

  const context = Object.fromEntries(
    Array.from(account.requests.cdk.matchAll(/--context (\w+)=(\S*)/g), m => m.slice(1)),
  )
  const { errors, template } = await synthesize({ context, startedBy: 'bazaar' })
  t.strictSame([errors, readRestore(template)], ['', [source, 'now']])
  t.match(template, `DOMAIN='${domain}'`)
  t.notMatch(template, volumeId)
})

t.test('restore s3:// changes nothing if it makes no sense', async t => {
  const account = createAccount()
  const assertRejected = async (args: string[], exitCode: number, message: string) => {
    t.strictSame([await account.run(...args), account.changes], [exitCode, []], args.join(' '))
    t.match(account.output, message)
  }

  await assertRejected(['restore', "s3://old'; reboot"], 2, 'must be a URL such as s3://my-bucket')
  await assertRejected(['restore', 's3://old', '--until', 'yesterday'], 2, '--until must be a time such as')
  await assertRejected(['restore', 'snap-00000001', '--until', 'now'], 2, '--until needs s3://BUCKET')
  await assertRejected(['--until', 'now'], 2, '--until works only with')
  await assertRejected(['restore', 's3://old', '--database', '/db'], 2, "doesn't restore into a database")
  await assertRejected(['restore', 's3://old', '--data-volume', volumeId, '--zone', zone], 2, 'makes a new volume')

  account.responses.ListObjectsV2 = Object.assign(new Error('No.'), { name: 'NoSuchBucket' })
  await assertRejected(['restore', 's3://old'], 1, 'has no bucket named old')
  account.addStack()
  await assertRejected(['restore', 's3://old'], 1, 'i-1 still exists')
  t.match((await synthesize({ context: { restoreFrom: 's3://old' } })).errors, 'i-1 still exists')
})

t.test("a trial's --backups off doesn't reach another stack", async t => {
  const account = createAccount()
  await account.run('--stack', 'Trial', '--backups', 'off')
  await account.run('--stack', 'Real', '--domain', domain)
  t.match(account.output, 'leaving out --backups')
  t.notMatch(account.requests.cdk, 'backups')
})

t.test('status shows how far the bucket is behind, the alarms, and who would be told', async t => {
  const account = await deployShop({ ...backupOutputs, AlarmEmail: 'me@shop.example' })
  const readLines = async (...reports: [minutesAgo: number, value: number][]) => {
    const Timestamps = reports.map(([minutesAgo]) => new Date(Date.now() - minutesAgo * 60_000 + 30_000))
    account.responses.GetMetricData = { MetricDataResults: [{ Timestamps, Values: reports.map(([, value]) => value) }] }
    await account.run('status')
    return /^backups .*?(?=\nmachine|\nbazaar)/ms.exec(account.output)[0].split('\n')
  }

  const MetricAlarms = [
    { MetricName: 'Ready', StateValue: 'OK' },
    { MetricName: 'BackedUp', StateValue: 'ALARM', StateUpdatedTimestamp: new Date(0) },
  ]
  const subscription = { Protocol: 'email', Endpoint: 'me@shop.example', SubscriptionArn: `${AlarmTopic}:1` }
  account.responses.DescribeAlarms = { MetricAlarms }
  account.responses.ListSubscriptionsByTopic = { Subscriptions: [subscription] }
  t.strictSame(await readLines([1, 1]), [
    'backups  s3://own: current, less than 5 minutes behind',
    'alarm    OK: "the shop is down"',
    `alarm    ALARM since 1970-01-01T00:00:00.000Z: "backups aren't current"`,
    '         me@shop.example would be told',
  ])

  t.match(
    (await readLines([1, 0], [130, 1], [131, 1]))[0],
    /: last current at \S+, 2 h 10 min ago; the shop is down or/,
  )
  t.match((await readLines([1, 0]))[0], ': not current in any report')
  t.match((await readLines())[0], ': unknown, because the instance has sent no report')

  account.responses.DescribeInstances = {}
  subscription.SubscriptionArn = 'PendingConfirmation'
  const lines = await readLines([20, 1])
  t.match(lines[0], '0 h 20 min ago; the instance has sent no report since', 'the instance is lost')
  t.match(lines[3], 'nobody would be told until me@shop.example confirms')

  account.responses.DescribeAlarms = account.responses.ListSubscriptionsByTopic = new Error('denied')
  t.strictSame((await readLines()).slice(1), [
    'alarm    unknown: denied',
    "         can't tell who gets the alarms: denied",
  ])
})

t.test('deploy says when nobody would be told, and when the backups have ended', async t => {
  const account = await deployShop()
  await account.run()
  t.match(account.output, /^bucket +s3:\/\/own\nalarms +nobody would be told: deploy with --alarm-email/m)

  account.responses.cdk = () => void account.addStack()
  await account.run('--backups', 'off')
  t.match(account.output, 'The stack no longer backs up. s3://own was kept')
})

t.test('destroy keeps the bucket, and --with-data deletes only its own, with every version', async t => {
  const account = await deployShop()
  const entries = Array.from({ length: 1500 }, (_, index) => ({ Key: 'file', VersionId: String(index) }))
  Object.assign(account.responses, {
    ListBuckets: { Buckets: ['own', 'restored-from', 'other-stack'].map(Name => ({ Name })) },
    GetBucketTagging: ({ Bucket }) => ({
      TagSet: [{ Key: 'bazaar:stack', Value: Bucket === 'other-stack' ? 'Bazaar2' : 'Bazaar' }],
    }),
    ListObjectVersions: () => ({
      Versions: entries.slice(0, 600),
      DeleteMarkers: entries.slice(600, 1000),
      IsTruncated: entries.length > 1000,
    }),
    DeleteObjects: ({ Delete }) => void entries.splice(0, Delete.Objects.length),
  })

  t.strictSame([await account.run('destroy', '--yes'), account.changes], [0, ['cdk']])
  t.match(account.output, /^s3:\/\/own was kept, .* run bazaar deploy restore s3:\/\/own .* --domain shop\.localhost /m)

  account.answer = 'no'
  t.strictSame([await account.run('destroy', '--with-data'), account.changes], [1, []])
  t.match(account.output, 's3://own with its backups will be deleted')

  t.equal(await account.run('destroy', '--with-data', '--yes'), 0)
  t.strictSame(account.changes, ['cdk', 'DeleteObjects', 'DeleteBucket', 'DeleteVolume'])
  t.strictSame([entries.length, account.requests.DeleteBucket], [0, { Bucket: 'own' }])
  t.strictSame(account.output.match(/s3:\S+ was \w+/g), ['s3://own was deleted', 's3://restored-from was kept'])

  account.responses.cdk = 1
  await account.run()
  t.strictSame(account.output.match(/s3:\S+ was \w+/g), ['s3://restored-from was kept'], 'a failed deployment')

  const { DescribeInstances } = account.responses
  account.responses.DescribeInstances = {}
  t.equal(await account.run('restore', 's3://restored-from'), 1)
  t.match(account.output, 'cdk deploy exited with status')
  t.notMatch(account.output, 's3://restored-from was kept', 'the source of a failed restore')
  account.responses.DescribeInstances = DescribeInstances
  account.responses.cdk = 0

  entries.push({ Key: 'file', VersionId: 'locked' })
  account.responses.DeleteObjects = { Errors: [{ Key: 'file', Message: 'Access Denied' }] }
  t.equal(await account.run('destroy', '--with-data', '--yes'), 1)
  t.match(account.output, "s3://own wasn't deleted: can't delete file: Access Denied")
})
