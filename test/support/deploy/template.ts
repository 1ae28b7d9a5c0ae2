import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isExecutable, repoRoot, run } from '../exec.ts'
import { mockAwsUrl } from './mock-aws-config.ts'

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
export async function synthesizeTemplate(context: Record<string, string>, outputDirectory: string): Promise<Template> {
  const env = {
    PATH: process.env.PATH,
    CDK_OUTDIR: outputDirectory,
    CDK_CONTEXT_JSON: JSON.stringify({ ...context, 'signIn:Bazaar': signInCode }),
    // Validation is slow, and infra/test/template.test.ts already covers it.
    CDK_VALIDATION: 'false',
    NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE,
  }
  await run(process.execPath, ['bin/app.ts'], { cwd: infraDirectory, env })

  return JSON.parse(readFileSync(join(outputDirectory, 'Bazaar.template.json'), 'utf8')) as Template
}

/** Returns the instance's user data, with `signalUrl` for the wait handle and the mock's URL for the AWS services. */
export function extractUserData({ Resources }: Template, signalUrl: string): string {
  const { Properties } = Object.values(Resources).find(({ Type }) => Type === 'AWS::EC2::Instance') ?? {}
  if (Properties === undefined) throw new Error('the template has no instance')

  const { UserData } = Properties as { UserData: { 'Fn::Base64': { 'Fn::Join': [string, unknown[]] } } }
  const [separator, parts] = UserData['Fn::Base64']['Fn::Join']
  const script = parts.map(part => (typeof part === 'string' ? part : signalUrl)).join(separator)

  const awsUrls = /metadata=\S+ parameter_store=\S+/
  if (!awsUrls.test(script)) throw new Error("can't find the AWS URLs in the user data")
  return script.replace(awsUrls, `metadata=${mockAwsUrl} parameter_store=${mockAwsUrl}`)
}
