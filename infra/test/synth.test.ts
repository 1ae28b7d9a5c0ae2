import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import {
  extractScript,
  extractUserData,
  synthesizeTemplate,
  type Template,
} from '../../test/support/deploy/template.ts'
import { createTempDirectory } from '../../test/support/temp-directory.ts'
import { generateSignInCode } from '../lib/sign-in.ts'
import { repositoryRoot } from './mock-aws.ts'

const tempDir = createTempDirectory()

t.test('cdk synth works offline without credentials, and its output passes cfn-lint and shellcheck', async t => {
  const env = {
    ...process.env,
    AWS_EC2_METADATA_DISABLED: 'true',
    // In CI, the CDK leaves out its notice about feature flags.
    CI: 'false',
    AWS_CONFIG_FILE: '/dev/null',
    AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
  }

  // With a code in its context, the app leaves this checkout's context file alone.
  const home = createTempDirectory()
  const context = { 'signIn:Bazaar': generateSignInCode(Date.now()) }
  writeFileSync(join(home, '.cdk.json'), JSON.stringify({ context }))

  const synth = [
    process.execPath,
    'bin/cdk.js',
    'synth',
    // An option's value must not be taken for the command.
    '--profile',
    'deploy',
    '--output',
    tempDir,
    '-c',
    'repository=https://example.com/bazaar.git',
  ]

  const offline = spawnSync('unshare', ['--net', 'true']).status === 0 ? ['unshare', '--net', '--'] : []
  const [program = '', ...args] = [...offline, ...synth]
  const { status, stdout, stderr } = spawnSync(program, args, {
    cwd: join(repositoryRoot, 'infra'),
    env: { ...env, HOME: home },
    encoding: 'utf8',
  })
  t.equal(status, 0, stderr)
  t.notMatch(stdout + stderr, context['signIn:Bazaar'].code, "the sign-in code isn't printed")
  t.notMatch(stderr, 'feature flags', 'cdk.json sets every feature flag; see README.md')

  const file = join(tempDir, 'Bazaar.template.json')
  const template = JSON.parse(readFileSync(file, 'utf8')) as Template & { Parameters?: object }
  t.strictSame(Object.values(template.Parameters ?? {}), [
    { Type: 'AWS::EC2::Image::Id', Description: 'Ubuntu 24.04 for amd64; looked up when there are credentials' },
  ])

  const source = readFileSync(join(repositoryRoot, 'infra/lib/user-data.sh'), 'utf8')
  const indentation = /^( +)set -uo pipefail$/m.exec(stdout)?.[1] ?? ''
  t.ok(stdout.includes(source.replaceAll(/^(?=.)/gm, indentation)), 'the script is printed line by line')

  lint(t, 'cfn-lint', [file])
  lintUserData(t, template)
})

t.test('the user data for a private repository passes shellcheck', async t => {
  const context = { repository: 'git@git.example:shop', repositoryKey: '/bazaar/key', instanceProfile: 'Profile' }
  lintUserData(t, await synthesizeTemplate({ ...context, registry: 'https://npm.example' }, createTempDirectory()))
})

t.test('the templates with snapshots, backups and a restore pass cfn-lint', async t => {
  const code = { repository: 'https://git.example/shop', registry: 'https://npm.example' }
  const domain = 'shop.example'
  const contexts = [
    { domain, alarmEmail: 'owner@shop.example', database: '/bazaar/database' },
    { domain, instanceProfile: 'Profile', backups: 'on' },
    { backups: 'off', restoreFrom: 's3://old-bucket' },
  ]

  const files: string[] = []
  for (const context of contexts) {
    const directory = createTempDirectory()
    await synthesizeTemplate({ ...code, ...context }, directory)
    files.push(join(directory, 'Bazaar.template.json'))
  }
  lint(t, 'cfn-lint', files)
})

function lintUserData(t: Test, template: Template): void {
  const script = join(tempDir, 'user-data.sh')
  writeFileSync(script, extractScript(extractUserData(template, 'https://signal.example')))
  lint(t, 'bash', ['-n', script])
  lint(t, 'shellcheck', [script])
}

function lint(t: Test, program: string, args: string[]): void {
  const { error, status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' })
  if ((error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT') t.pass(program, { skip: 'not installed' })
  else t.equal(status, 0, `${program}: ${stdout}${stderr}`)
}
