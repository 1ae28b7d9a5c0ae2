/** Describes a stack's backups and alarms, from what its instance has reported to CloudWatch. */
import { CloudWatchClient, DescribeAlarmsCommand, GetMetricDataCommand } from '@aws-sdk/client-cloudwatch'
import { paginateListSubscriptionsByTopic, SNSClient } from '@aws-sdk/client-sns'
import { getHealthDimensions, healthMetrics, healthNamespace } from '@bazaar/cli/health-metrics'
import { dayMs, shellQuote } from '@bazaar/contract'
import { missingEmailAdvice } from '../backup-messages.ts'
import type { StackOutputs } from '../settings.ts'
import type { AwsClient } from './aws-client.ts'
import { readAllPages } from './pages.ts'

const minuteMs = 60_000

/** CloudWatch keeps each minute's value for 15 days. */
const historyDays = 14

/** The instance reports every minute, and CloudWatch may take a few more to return a report. */
const maxReportAgeMs = 5 * minuteMs

const alarmSubjects: Record<string, string> = {
  [healthMetrics.ready]: 'the shop is down',
  [healthMetrics.backedUp]: "backups aren't current",
}

/** A user who may not read CloudWatch or SNS still gets the rest of the status. */
export async function printBackupStatus(aws: AwsClient, outputs: StackOutputs): Promise<void> {
  const { BackupBucket: bucket, AlarmTopic: topic, BackupSchedule } = outputs
  if (bucket === undefined || topic === undefined) {
    const location = bucket === undefined ? '' : `s3://${bucket}: `
    console.log(`backups  ${location}${BackupSchedule ?? 'the stack has no bucket and no alarms'}`)
    return
  }

  const [lag, alarms, recipients] = await Promise.all([
    describeLag(aws, bucket).catch(describeUnknown),
    describeAlarms(aws, topic).catch(error => [describeUnknown(error)]),
    describeRecipients(aws, outputs),
  ])
  console.log(`backups  s3://${bucket}: ${lag}`)
  for (const alarm of alarms) console.log(`alarm    ${alarm}`)
  console.log(`         ${recipients}`)
}

/** The shop raises an alert once a change has waited for five minutes, so a good report means less than that. */
async function describeLag(aws: AwsClient, bucket: string): Promise<string> {
  const now = Date.now()
  const Metric = {
    Namespace: healthNamespace,
    MetricName: healthMetrics.backedUp,
    Dimensions: getHealthDimensions(bucket),
  }
  const request = new GetMetricDataCommand({
    MetricDataQueries: [{ Id: 'backups', MetricStat: { Metric, Period: 60, Stat: 'Minimum' } }],
    StartTime: new Date(now - historyDays * dayMs),
    EndTime: new Date(now),
    ScanBy: 'TimestampDescending',
  })
  const { MetricDataResults = [] } = await new CloudWatchClient(aws.getSharedConfig()).send(request)
  const { Timestamps = [], Values = [] } = MetricDataResults[0] ?? {}

  const [lastReport] = Timestamps
  if (lastReport === undefined) return `unknown, because the instance has sent no report in ${historyDays} days`

  const isSilent = now - lastReport.getTime() > maxReportAgeMs
  if (Values[0] === 1 && !isSilent) return 'current, less than 5 minutes behind'

  const cause = isSilent
    ? `the instance has sent no report since ${lastReport.toISOString()}`
    : 'the shop is down or paused, or its backups are failing (see Settings > Backups)'
  const lastCurrent = Timestamps[Values.indexOf(1)]
  if (lastCurrent === undefined) return `not current in any report of the last ${historyDays} days; ${cause}`

  const minutes = Math.ceil((now - lastCurrent.getTime()) / minuteMs)
  return `last current at ${lastCurrent.toISOString()}, ${Math.floor(minutes / 60)} h ${minutes % 60} min ago; ${cause}`
}

async function describeAlarms(aws: AwsClient, topic: string): Promise<string[]> {
  const request = new DescribeAlarmsCommand({ ActionPrefix: topic })
  const { MetricAlarms = [] } = await new CloudWatchClient(aws.getSharedConfig()).send(request)
  if (MetricAlarms.length === 0) return ['none: they were deleted outside the stack']

  return MetricAlarms.map(({ MetricName = '', AlarmName, StateValue, StateUpdatedTimestamp, ActionsEnabled }) => {
    const since = StateValue === 'ALARM' ? ` since ${StateUpdatedTimestamp?.toISOString()}` : ''
    const muted = ActionsEnabled === false ? ', but its emails are disabled' : ''
    return `${StateValue}${since}: "${alarmSubjects[MetricName] ?? AlarmName}"${muted}`
  })
}

/** Says who gets the alarms. SNS sends nothing to an address that hasn't confirmed, or has unsubscribed. */
export async function describeRecipients(aws: AwsClient, { AlarmTopic, AlarmEmail }: StackOutputs): Promise<string> {
  const client = new SNSClient(aws.getSharedConfig())
  const pages = paginateListSubscriptionsByTopic({ client }, { TopicArn: AlarmTopic })
  const subscriptions = await readAllPages(pages, page => page.Subscriptions).catch((error: Error) => error)
  if (subscriptions instanceof Error) return `can't tell who gets the alarms: ${subscriptions.message}`

  const confirmed = subscriptions.filter(({ SubscriptionArn }) => SubscriptionArn?.startsWith('arn:'))
  const recipients = confirmed.map(({ Endpoint, Protocol }) =>
    Protocol === 'email' ? Endpoint : `one ${Protocol} subscriber`,
  )
  if (recipients.length > 0) return `${recipients.join(', ')} would be told`
  if (AlarmEmail === undefined) return missingEmailAdvice

  const subscribeCommand = `aws sns subscribe --region ${aws.region} --topic-arn ${AlarmTopic} --protocol email --notification-endpoint ${shellQuote(AlarmEmail)}`
  return `nobody would be told until ${AlarmEmail} confirms the email from AWS. For a new one, run ${subscribeCommand}`
}

function describeUnknown({ message }: Error): string {
  return `unknown: ${message}`
}
