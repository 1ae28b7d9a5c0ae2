import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isExecutable, repoRoot, run } from '../exec.ts'
import { mockAwsUrl } from './mock-aws-config.ts'

const infra = join(repoRoot, 'infra')
const cdk = join(infra, 'node_modules/.bin/cdk')

/** What keeps a template from being made here, or null. */
export function getCdkSkipReason(): string | null {
  return isExecutable(cdk) ? null : 'the dependencies of infra are not installed (bazaar deploy installs them)'
}

export interface Template {
  Resources: Record<string, { Type: string; Properties?: Record<string, unknown>; DeletionPolicy?: string }>
}

/** Runs the CDK's app as `cdk synth` does: with this context, without credentials, into this folder. */
export async function synthesizeTemplate(context: Record<string, string>, folder: string): Promise<Template> {
  // infra/test/template.test.ts has the template validated.
  const env = {
    PATH: process.env.PATH,
    CDK_OUTDIR: folder,
    CDK_CONTEXT_JSON: JSON.stringify(context),
    CDK_VALIDATION: 'false',
  }

  await run(process.execPath, ['bin/app.ts'], {
    cwd: infra,
    env: { ...env, NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE },
  })

  return JSON.parse(readFileSync(join(folder, 'Bazaar.template.json'), 'utf8')) as Template
}

/** The user-data as the machine gets it, the reference to the wait handle being replaced by an address, and AWS by `cloud.ts`. */
export function extractUserData({ Resources }: Template, signalUrl: string): string {
  const { Properties } = Object.values(Resources).find(({ Type }) => Type === 'AWS::EC2::Instance') ?? {}
  if (Properties === undefined) throw new Error('the template has no instance')

  const { UserData } = Properties as { UserData: { 'Fn::Base64': { 'Fn::Join': [string, unknown[]] } } }
  const [separator, parts] = UserData['Fn::Base64']['Fn::Join']
  const text = parts.map(part => (typeof part === 'string' ? part : signalUrl)).join(separator)
  return text.replace(/metadata=\S+ parameter_store=\S+/, `metadata=${mockAwsUrl} parameter_store=${mockAwsUrl}`)
}
