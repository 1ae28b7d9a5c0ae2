/** Turns the AWS SDK's errors into messages that say what to do. */
import { DeployError } from './error.ts'

const credentialsHelp =
  'in a Learner Lab: start the lab, open AWS Details, and copy the "AWS CLI" text into ~/.aws/credentials; ' +
  'elsewhere: aws configure, aws login, or aws sso login'

/** AWS reports these problems with credentials with status 400, and all others with 401 or 403. */
const badCredentialsPattern = /^(ExpiredToken|RequestExpired|UnrecognizedClient|InvalidSignature)/

/** The credentials are valid, but no policy allows the request. */
const missingPermissionPattern = /^(AccessDenied|UnauthorizedOperation)/

/** A region that the account hasn't enabled doesn't know its credentials, and responds as if they were wrong. */
const unknownCredentialsPattern = /^(AuthFailure|InvalidClientTokenId|UnrecognizedClient|OptInRequired)/

/** The SDK adds `$metadata` to the error of every request, but a status only if AWS has responded. */
type SdkError = Error & { $metadata?: { httpStatusCode?: number } }

/** Returns a `DeployError` for a failed request or sign-in. Any other error is returned as it is. */
export function explainAwsError(error: SdkError, region: string): Error {
  const { name, message, $metadata } = error
  if (lacksCredentials(error)) return new DeployError(`no credentials (${message}): ${credentialsHelp}`)
  if (isUnreachable(error)) return new DeployError(`can't reach AWS in ${region}: ${message || name}`)
  if (isRejection(error)) return new DeployError(describeRejection(error, region))

  return $metadata === undefined ? error : new DeployError(`a request to AWS in ${region} failed: ${name}: ${message}`)
}

/**
 * Runs one of the SDK's waiters, and throws `problem` if it fails. A waiter ignores errors, so it's stopped if the
 * credentials expire meanwhile. Otherwise, it would go on for up to an hour.
 */
export async function runWaiter<Client extends { send(command: never): Promise<unknown> }>(
  client: Client,
  problem: string,
  wait: (options: { client: Client; abortSignal: AbortSignal }) => Promise<unknown>,
): Promise<void> {
  const controller = new AbortController()
  const send = (command: never) =>
    client.send(command).catch((error: Error) => {
      if (lacksCredentials(error) || isRejection(error)) controller.abort(error)
      throw error
    })

  await wait({ client: { ...client, send }, abortSignal: controller.signal }).catch(() => {
    throw controller.signal.reason ?? new DeployError(problem)
  })
}

export function isUnreachable({ $metadata }: SdkError): boolean {
  return $metadata !== undefined && $metadata.httpStatusCode === undefined
}

function lacksCredentials({ name }: SdkError): boolean {
  return name === 'CredentialsProviderError' || name === 'TokenProviderError'
}

function isRejection({ name, $metadata }: SdkError): boolean {
  const hasKnownName = badCredentialsPattern.test(name) || missingPermissionPattern.test(name)
  return hasKnownName || [401, 403].includes($metadata?.httpStatusCode ?? 0)
}

function describeRejection({ name, message }: SdkError, region: string): string {
  if (missingPermissionPattern.test(name)) {
    // When a Learner Lab ends, a policy denies its credentials everything.
    return (
      `AWS denied a request in ${region} (${name}: ${message}): check the permissions of your user or role; ` +
      'in a Learner Lab: use a region that it allows, or start the lab and copy its new credentials'
    )
  }

  const rejection = `AWS rejected the credentials (${name}: ${message}): ${credentialsHelp}`
  if (!unknownCredentialsPattern.test(name)) return rejection

  return `${rejection}; if they work in other regions, enable ${region} for your account`
}
