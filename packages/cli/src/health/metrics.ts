/** The CloudWatch metrics that the instance reports and the stack's alarms watch. Each is 1 if good, and 0 if bad. */
export const healthMetrics = { ready: 'Ready', backedUp: 'BackedUp' } as const

export const healthNamespace = 'Bazaar'

/** The metrics' dimension is the bucket, because a later stack may have the same name as this one. */
export function getHealthDimensions(bucket: string): { Name: string; Value: string }[] {
  return [{ Name: 'Bucket', Value: bucket }]
}
