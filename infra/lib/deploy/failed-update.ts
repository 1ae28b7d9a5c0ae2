import type { DeployedInstance } from './aws-client.ts'
import { isShopReady } from './cdk.ts'
import { type Deployment, formatDeployCommand, requireInstance } from './deployment.ts'

/** The states in which CloudFormation has completed a deployment or its rollback. */
const settledPattern = /^(CREATE|UPDATE|UPDATE_ROLLBACK)_COMPLETE/

/** After the CDK has failed, says whether the previous commit is back. `previous` is the instance before the update. */
export async function describeFailedUpdate(deployment: Deployment, previous: DeployedInstance): Promise<string> {
  const subject = `the previous commit ${shortenCommit(previous.commit)}`
  const statusAdvice = `check the shop with ${formatDeployCommand(deployment, 'status')}`

  try {
    const { stackName } = deployment.settings
    const stackStatus = await deployment.aws.getStackStatus(stackName)
    if (!settledPattern.test(stackStatus)) {
      const advice = stackStatus.endsWith('IN_PROGRESS')
        ? `wait until that has finished, and ${statusAdvice}`
        : 'repair it in the CloudFormation console'
      return `${subject} may not be back, because ${stackName} is ${stackStatus}: ${advice}`
    }

    // If the CDK has only lost its connection, CloudFormation goes on without it.
    const { commit, httpUrl } = await requireInstance(deployment)
    if (commit !== previous.commit) {
      return `${subject} is not back, because CloudFormation has deployed ${shortenCommit(commit)}: ${statusAdvice}`
    }

    // CloudFormation completes a rollback when the instance starts, without waiting for the shop.
    console.log(`waiting for ${subject} to take orders`)
    const isReady = httpUrl !== null && (await isShopReady(httpUrl))
    if (!isReady) return `${subject} is deployed again, but the shop isn't ready: ${statusAdvice}`

    // A boot first starts the services that were installed last, which may be the failed update's.
    const caveat = 'it may still be running the failed update, and restart once more'
    return `${subject} is deployed again, and the shop is ready, but ${caveat}: in a few minutes, ${statusAdvice}`
  } catch (error) {
    return `can't tell whether ${subject} is back (${(error as Error).message}): ${statusAdvice}`
  }
}

/** For an update that CloudFormation has completed, and so won't roll back, although the shop isn't ready. */
export function describeUnreadyUpdate(deployment: Deployment, previous: DeployedInstance): string {
  const command = formatDeployCommand(deployment, 'update', previous.commit)
  return `the shop isn't ready, and the previous commit is not back: to return to it, run ${command}`
}

function shortenCommit(commit: string): string {
  return commit.slice(0, 12)
}
