import type { BucketField } from '@bazaar/contract'
import { DestinationError, type DestinationProblem, type S3Config } from './destination.ts'

export type S3Action = 'write to' | 'read from' | 'list' | 'delete from'

/** What the SDK's errors may have. `name` is the server's error code, and `code` is Node's. */
interface S3Failure extends Error {
  readonly code?: string
  readonly Region?: string
  readonly $metadata?: { readonly httpStatusCode?: number }
  readonly $response?: { readonly statusCode?: number; readonly headers?: Readonly<Record<string, string>> }
}

type Explanation = readonly [problem: DestinationProblem, message: string, field?: BucketField]

/** A server's own message is cut to this length, because it ends up in alerts and emails. */
const maxServerMessageLength = 200

/** Says in plain words why a request has failed, and how to fix it. */
export function explainS3Error(error: unknown, action: S3Action, config: S3Config): DestinationError {
  if (error instanceof DestinationError) return error

  const failure = error as S3Failure
  const server = config.endpoint === '' ? 'Amazon S3' : new URL(config.endpoint).host
  const [problem, message, field] =
    (config.usesRole ? explainRoleError(failure, action, config.bucket) : null) ??
    explainErrorCode(failure, action, config.bucket, server) ??
    explainNetworkError(failure, server) ??
    explainStatus(failure, server)

  return new DestinationError(problem, message, { field })
}

/** The advice for an access key doesn't apply to an instance's role. */
function explainRoleError({ name }: S3Failure, action: S3Action, bucket: string): Explanation | null {
  if (/^(?:ExpiredToken|InvalidToken|InvalidAccessKeyId)$/.test(name)) {
    return ['wrong-key', "the credentials of this instance's role were rejected; check that the role still exists"]
  }
  if (name !== 'AccessDenied') return null

  const fix = 'allow that in its policy, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'
  return ['no-permission', `this instance's role has no permission to ${action} the bucket ${bucket}; ${fix}`]
}

function explainErrorCode(failure: S3Failure, action: S3Action, bucket: string, server: string): Explanation | null {
  const { name, message, Region, $response } = failure

  // Backblaze B2 also caps each day's downloads and requests. Deleting backups wouldn't lift those caps.
  const isCapped = /cap exceeded/i.test(message)
  if (isCapped && (action === 'read from' || /download|transaction/i.test(message))) {
    const fix = 'raise the limit at your provider, or try again tomorrow'
    return ['other', `the bucket ${bucket} has reached its daily limit of downloads or requests; ${fix}`]
  }

  // Providers don't agree on a code for a full bucket. Backblaze B2 sends AccessDenied.
  if (/Quota|StorageFull|InsufficientStorage/.test(name) || isCapped) {
    return ['full', `the bucket ${bucket} has reached its limit; free some space, or raise the limit at your provider`]
  }

  const region = (Region ?? $response?.headers?.['x-amz-bucket-region'])?.match(/^[\w-]{1,63}$/)?.[0]
  const isWrongRegion = /^(?:PermanentRedirect|IllegalLocationConstraintException|InvalidRegion(?:Name)?)$/.test(name)
  if (isWrongRegion || (name === 'AuthorizationHeaderMalformed' && /region/i.test(message))) {
    const fix = region === undefined ? 'check the region and the endpoint' : `set the region to ${region}`
    return ['wrong-region', `the bucket ${bucket} is in another region; ${fix}`, 'region']
  }

  // Cloudflare R2 sends InvalidArgument for an access key ID of the wrong length.
  const isMalformedKey = name === 'InvalidArgument' && /access key/i.test(message)
  if (isMalformedKey || /^(?:InvalidAccessKeyId|Unauthorized|AuthorizationHeaderMalformed)$/.test(name)) {
    return ['wrong-key', `${server} doesn't know this access key ID; check it and the endpoint, or create a new key`]
  }

  switch (name) {
    case 'SignatureDoesNotMatch':
      return [
        'wrong-key',
        `${server} rejected the secret access key; copy it again, or create a new key`,
        'secretAccessKey',
      ]
    case 'ExpiredToken':
    case 'InvalidToken':
      return ['wrong-key', 'the session token is invalid or has expired; use an access key that has no time limit']
    case 'NoSuchBucket':
    case 'InvalidBucketName':
      return ['missing-bucket', `${server} has no bucket named ${bucket}; check the name, or create the bucket first`]
    case 'RequestTimeTooSkewed':
      return [
        'wrong-clock',
        `${server} rejected the request because this server's clock is wrong; set the correct time`,
      ]
    case 'AccessDenied':
    case 'AllAccessDisabled': {
      const fix = 'use a key that may read, write, list and delete files there'
      return ['no-permission', `the access key has no permission to ${action} the bucket ${bucket}; ${fix}`]
    }
    default:
      return null
  }
}

function explainNetworkError({ name, code = '' }: S3Failure, server: string): Explanation | null {
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID') {
    const problem = `the certificate of ${server} isn't valid on ${new Date().toISOString().slice(0, 10)}`
    return ['wrong-clock', `${problem}; if that isn't today's date, set this server's clock`]
  }
  if (/CERT|UNABLE_TO_VERIFY/.test(code)) {
    const fix = 'check the endpoint, or name your own certificate authority in NODE_EXTRA_CA_CERTS'
    return ['unreachable', `${server} has no trusted certificate; ${fix}`]
  }
  if (code === 'EPROTO' || code.startsWith('ERR_SSL_')) {
    return ['unreachable', `can't connect to ${server} with HTTPS; check the endpoint and its port`]
  }
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') {
    return ['unreachable', `can't find ${server}; check the endpoint and this server's internet connection`]
  }
  if (code === 'ECONNRESET' || code === 'EPIPE') {
    return ['unreachable', `${server} closed the connection; try again later`]
  }
  if (name === 'TimeoutError' || name === 'AbortError') {
    return ['unreachable', `${server} didn't respond in time; check the endpoint, or try again later`]
  }
  if (/^E[A-Z]+$/.test(code)) {
    return ['unreachable', `can't connect to ${server} (${code}); check the endpoint, or try again later`]
  }

  return null
}

function explainStatus({ name, message, $metadata, $response }: S3Failure, server: string): Explanation {
  const status = $metadata?.httpStatusCode ?? $response?.statusCode ?? 0
  const fix = "check that the endpoint is your provider's S3 endpoint"

  if (status === 507) return ['full', `${server} is full; free some space there`]
  if (status === 429 || status >= 500) {
    return ['unreachable', `${server} is unavailable (status ${status}); try again later`]
  }
  if (status >= 300 && status < 400) return ['other', `${server} redirects to another address; ${fix}`, 'endpoint']

  // Without an error code from the server, the message is only about the SDK's attempt to parse the response.
  const hasErrorCode = !/^(?:\w*Error|Unknown)$/.test(name)
  if (!hasErrorCode) return ['other', `${server} didn't respond like an S3 server; ${fix}`, 'endpoint']

  const detail = `${name}: ${message}`.replace(/[\s\p{Cc}]+/gu, ' ').slice(0, maxServerMessageLength)
  return ['other', `${server} rejected the request (${detail}); check the bucket's settings at your provider`]
}
