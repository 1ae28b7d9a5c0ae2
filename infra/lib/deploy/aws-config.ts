/** Signs in and connects by the CDK's rules, because the CDK doesn't share its credentials with the app. */
import { existsSync, readFileSync } from 'node:fs'
import type { EC2ClientConfig } from '@aws-sdk/client-ec2'
import { fromEnv, fromIni, fromNodeProviderChain } from '@aws-sdk/credential-providers'
import { parseKnownFiles } from '@smithy/core/config'
import { ProxyAgent } from 'proxy-agent'
import { readCdkSettings } from './cdk-settings.ts'
import { DeployError } from './error.ts'

/** The CDK's `--profile`, `--proxy` and `--ca-bundle-path`. */
export interface ConnectionOptions {
  profile?: string | undefined
  proxy?: string | undefined
  caBundlePath?: string | undefined
}

/** By default, the SDK would wait for a response forever. With its three attempts, a failure shows after a minute. */
const defaultTimeoutMs = 20_000

export async function loadAwsConfig(flags: ConnectionOptions, timeoutMs = defaultTimeoutMs): Promise<EC2ClientConfig> {
  const { env } = process
  const options = addCdkSettings(flags)
  const profile = options.profile || env.AWS_PROFILE || env.AWS_DEFAULT_PROFILE || 'default'
  const agent = await createAgent(options, profile)
  const requestHandler = {
    httpAgent: agent,
    httpsAgent: agent,
    requestTimeout: timeoutMs,
    throwOnRequestTimeout: true,
    socketTimeout: timeoutMs,
  }

  // Signing in may take requests of its own, such as those to IAM Identity Center.
  const signIn = { profile, clientConfig: { requestHandler }, mfaCodeProvider: () => rejectMfaPrompt(profile) }
  if (options.profile) return { profile, requestHandler, credentials: fromIni(signIn) }

  // Left to itself, the SDK would prefer AWS_PROFILE to exported keys.
  const hasExportedKeys = env.AWS_ACCESS_KEY_ID && env.AWS_SECRET_ACCESS_KEY
  return { profile, requestHandler, credentials: hasExportedKeys ? fromEnv() : fromNodeProviderChain(signIn) }
}

/** Fills in the options that the CDK takes from its environment variables and settings files. */
function addCdkSettings(flags: ConnectionOptions): ConnectionOptions {
  const { env } = process
  const saved: ConnectionOptions = Object.assign({}, ...readCdkSettings())

  return {
    profile: flags.profile ?? env.CDK_PROFILE ?? saved.profile,
    proxy: flags.proxy ?? env.CDK_PROXY ?? saved.proxy,
    caBundlePath: flags.caBundlePath ?? env.CDK_CA_BUNDLE_PATH ?? saved.caBundlePath,
  }
}

/**
 * Without `proxy`, the agent follows HTTPS_PROXY, NO_PROXY and npm's proxy settings. Keep proxy-agent at the CDK's
 * version, because later ones ignore npm's. The CDK ignores a missing CA bundle too.
 */
async function createAgent({ proxy, caBundlePath }: ConnectionOptions, profile: string): Promise<ProxyAgent> {
  const { env } = process
  const profileBundle = (await parseKnownFiles({}))[profile]?.ca_bundle
  const bundle = caBundlePath || env.aws_ca_bundle || env.AWS_CA_BUNDLE || profileBundle || env.REQUESTS_CA_BUNDLE

  return new ProxyAgent({
    ...(bundle && existsSync(bundle) ? { ca: readFileSync(bundle, 'utf8') } : {}),
    ...(proxy === undefined ? {} : { getProxyForUrl: () => proxy }),
  })
}

/** The app has no terminal, and AWS accepts each code only once. AWS_PROFILE keeps the profile's region. */
async function rejectMfaPrompt(profile: string): Promise<never> {
  const name = /^[\w.@-]+$/.test(profile) ? profile : `'${profile.replaceAll("'", `'\\''`)}'`
  throw new DeployError(
    `the profile ${name} needs an MFA code; sign in with AWS CLI v2, and try again without --profile:\n` +
      `  export AWS_PROFILE=${name} && eval "$(aws configure export-credentials --profile ${name} --format env)"`,
  )
}
