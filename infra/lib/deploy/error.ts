/** An error that the user can fix. The message says how. */
export class DeployError extends Error {}

export function describeMissingVpc(region: string): string {
  return `${region} has no default VPC: create one with aws ec2 create-default-vpc --region ${region}`
}
