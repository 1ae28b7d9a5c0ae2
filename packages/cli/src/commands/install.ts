import { spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { projectRoot, requireSourceCheckout } from '../project-root.ts'
import { booleanOption, defineCommand } from '../terminal/command.ts'

export const installCommand = defineCommand({
  meta: {
    name: 'install',
    description: 'Installs and builds everything that is missing or has changed.\nDoes not start the shop.',
  },
  args: { aws: booleanOption('also install the tools for AWS: bazaar deploy, and cdk in the folder infra') },
  run({ args }) {
    // Only `--aws` leaves work to do: the launcher `bin/bazaar` has already installed everything else.
    if (!args.aws) return

    requireSourceCheckout('install --aws')
    installOptionalTools('infra')
    console.error(
      'bazaar: the tools for AWS are installed: bazaar deploy, and in infra/ npx cdk synth, diff, deploy and destroy',
    )
  },
})

/** Parts that are installed only when somebody needs them, because they are larger than the rest. */
const parts = {
  infra: { folder: 'infra', contents: 'the tools for AWS' },
  test: { folder: 'tools/test', contents: 'the tools for tests' },
}

export function installOptionalTools(part: keyof typeof parts): void {
  const { folder, contents } = parts[part]
  const lockfile = join(projectRoot, 'pnpm-lock.yaml')
  const stamp = join(projectRoot, '.bazaar', `installed-${part}`)
  const isCurrent = existsSync(stamp) && readFileSync(stamp).equals(readFileSync(lockfile))
  if (isCurrent && existsSync(join(projectRoot, folder, 'node_modules'))) return

  const { packageManager } = JSON.parse(readFileSync(join(projectRoot, 'package.json'), 'utf8')) as {
    packageManager: string
  }
  const pnpm = packageManager.replace(/\+.*/, '')
  console.error(`bazaar: installing ${contents}, once`)
  const filter = ['--filter', `@bazaar/${part}`]
  const args = ['--yes', pnpm, '--dir', projectRoot, 'install', '--frozen-lockfile', '--prefer-offline', ...filter]
  const { status, error } = spawnSync('npx', args, { stdio: ['ignore', 2, 2] })
  if (error !== undefined) throw error
  if (status !== 0) throw new Error(`installing ${contents} failed: npx ${args.join(' ')} ended with ${status}`)

  mkdirSync(join(projectRoot, '.bazaar'), { recursive: true })
  copyFileSync(lockfile, stamp)
}
