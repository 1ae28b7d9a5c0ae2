import { randomUUID } from 'node:crypto'
import { readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { isExecutable, repoRoot, run } from '../exec.ts'
import { mockAwsUrl, stackBucket } from './mock-aws-config.ts'

const infraDirectory = join(repoRoot, 'infra')
const cdk = join(infraDirectory, 'node_modules/.bin/cdk')

/** The code of every template's sign-in link. With it, the app leaves this checkout's context file alone. */
export const signInCode = { code: randomUUID(), expiresAt: Date.now() + 24 * 60 * 60 * 1000 }

/** Returns a skip reason if the CDK isn't installed, and null otherwise. */
export function getCdkSkipReason(): string | null {
  return isExecutable(cdk) ? null : 'needs the AWS tools (bazaar install --aws)'
}

export interface Template {
  Resources: Record<string, { Type: string; Properties?: Record<string, unknown>; DeletionPolicy?: string }>
}

/** Runs the CDK app as `cdk synth` would, without credentials, and returns the template. */
export async function synthesizeTemplate(
  context: Record<string, string>,
  outputDirectory: string,
  appDirectory = infraDirectory,
): Promise<Template> {
  const env = {
    PATH: process.env.PATH,
    CDK_OUTDIR: outputDirectory,
    CDK_CONTEXT_JSON: JSON.stringify({ ...context, 'signIn:Bazaar': signInCode }),
    // Validation is slow, and infra/test/template.test.ts already covers it.
    CDK_VALIDATION: 'false',
    NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE,
  }
  await run(process.execPath, ['bin/app.ts'], { cwd: appDirectory, env })

  return JSON.parse(readFileSync(join(outputDirectory, 'Bazaar.template.json'), 'utf8')) as Template
}

/** Puts an earlier commit's CDK app into an empty directory, with this checkout's packages, and returns its path. */
export async function checkOutApp(commit: string, directory: string): Promise<string> {
  await run('sh', ['-c', `git archive ${commit} infra | tar -x -C "$0"`, directory], { cwd: repoRoot })
  for (const path of ['node_modules', 'infra/node_modules']) symlinkSync(join(repoRoot, path), join(directory, path))
  return join(directory, 'infra')
}

/** Returns the shell script in the user data. */
export function extractScript(userData: string): string {
  const script = /^#!\/bin\/bash\n.*?(?=^--\+AWS)/ms.exec(userData)?.[0]
  if (script === undefined) throw new Error('the user data has no script')
  return script
}

/** Returns the instance's user data, with `signalUrl` for the wait handle and the mock's URL for the AWS services. */
export function extractUserData({ Resources }: Template, signalUrl: string): string {
  const { Properties } = Object.values(Resources).find(({ Type }) => Type === 'AWS::EC2::Instance') ?? {}
  if (Properties === undefined) throw new Error('the template has no instance')

  const { UserData } = Properties as { UserData: { 'Fn::Base64': { 'Fn::Join': [string, unknown[]] } } }
  const [separator, parts] = UserData['Fn::Base64']['Fn::Join']
  const resolve = ({ Ref }: { Ref: string }) => (Resources[Ref].Type === 'AWS::S3::Bucket' ? stackBucket : signalUrl)
  const script = parts.map(part => (typeof part === 'string' ? part : resolve(part))).join(separator)

  return useMockAws(script, mockAwsUrl)
}

/** Replaces the URLs of AWS's services. Older releases use the lowercase names. */
export function useMockAws(userData: string, url: string): string {
  const awsUrls = /(METADATA_URL|metadata)=\S+ (SSM_URL|parameter_store)=\S+/
  if (!awsUrls.test(userData)) throw new Error("can't find the AWS URLs in the user data")
  return userData.replace(awsUrls, `$1=${url} $2=${url} AWS_ENDPOINT_URL=${url}`)
}
