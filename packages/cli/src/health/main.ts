/** Tells CloudWatch how the shop is doing. A systemd timer runs this every minute, so it has a small bundle of its own. */
import { CloudWatchClient, PutMetricDataCommand } from '@aws-sdk/client-cloudwatch'
import { fetchRoleCredentials } from '@bazaar/backup/role'
import { findBackupProblem, findReadyProblem } from './checks.ts'
import { getHealthDimensions, healthMetrics, healthNamespace } from './metrics.ts'

/** With the SDK's three attempts, a report ends before the next one is due. */
const cloudWatchTimeoutMs = 10_000

const [bucket = '', tokenFile = '', localUrl = '', publicUrl = localUrl] = process.argv.slice(2)

const [readyProblem, backupProblem] = await Promise.all([
  findReadyProblem(publicUrl),
  findBackupProblem(localUrl, tokenFile, `s3://${bucket}`),
])
if (readyProblem !== null) console.error(`the shop is down: ${readyProblem}`)
if (backupProblem !== null) console.error(`the backups aren't current: ${backupProblem}`)

const Dimensions = getHealthDimensions(bucket)
const MetricData = [
  { MetricName: healthMetrics.ready, Dimensions, Value: Number(readyProblem === null) },
  { MetricName: healthMetrics.backedUp, Dimensions, Value: Number(backupProblem === null) },
]

const requestHandler = { requestTimeout: cloudWatchTimeoutMs, throwOnRequestTimeout: true }
const client = new CloudWatchClient({ credentials: fetchRoleCredentials, defaultsMode: 'standard', requestHandler })

try {
  await client.send(new PutMetricDataCommand({ Namespace: healthNamespace, MetricData }))
} catch (error) {
  console.error(`can't report to CloudWatch: ${error}`)
  process.exitCode = 1
}
