import { spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { booleanOption, CommandLineError, defineCommand, projectRoot, requireSourceCheckout } from '@bazaar/terminal'

export const installCommand = defineCommand({
  meta: {
    name: 'install',
    description: 'Install dependencies and build, without starting the shop.',
  },
  args: { aws: booleanOption('also install the AWS tools, for bazaar deploy and for running cdk in infra/') },
  run({ args }) {
    // The launcher `bin/bazaar` has already installed everything except the AWS tools.
    if (!args.aws) return

    requireSourceCheckout('install --aws')
    installOptionalTools('infra')
    console.error(
      'bazaar: installed the AWS tools; run bazaar deploy, or npx cdk synth, diff, deploy, or destroy in infra/',
    )
  },
})

/** These workspace packages are larger than everything else, so they're installed on first use. */
const optionalTools = {
  infra: { directory: 'infra', label: 'the AWS tools' },
  test: { directory: 'tools/test', label: 'the test tools' },
}

export function installOptionalTools(name: keyof typeof optionalTools): void {
  const { directory, label } = optionalTools[name]

  // The stamp is a copy of the lockfile from the last installation.
  const lockfile = join(projectRoot, 'pnpm-lock.yaml')
  const stamp = join(projectRoot, '.bazaar', `installed-${name}`)
  const isUpToDate = existsSync(stamp) && readFileSync(stamp).equals(readFileSync(lockfile))
  if (isUpToDate && existsSync(join(projectRoot, directory, 'node_modules'))) return

  console.error(`bazaar: installing ${label} (first use only)`)
  const installOptions = ['--frozen-lockfile', '--prefer-offline', '--filter', `@bazaar/${name}`]
  const args = ['--yes', choosePnpm(projectRoot), '--dir', projectRoot, 'install', ...installOptions]
  const status = runInstaller('npx', args)
  if (status !== 0) throw new Error(`failed to install ${label}: npx ${args.join(' ')} exited with status ${status}`)

  mkdirSync(join(projectRoot, '.bazaar'), { recursive: true })
  copyFileSync(lockfile, stamp)
}

/**
 * Outside a terminal, pnpm prints a line for each step of its progress, so its output is shown only if it fails.
 *
 * The user's Node.js may be too old for pnpm 11. In the project's directory, npx runs it on the packaged one instead.
 */
export function runInstaller(command: string, args: readonly string[]): number | null {
  const target = process.stderr.isTTY ? process.stderr.fd : 'pipe'
  const { status, error, output } = spawnSync(command, args, {
    cwd: projectRoot,
    stdio: ['ignore', target, target],
    encoding: 'utf8',
  })
  if ((error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT') {
    throw new CommandLineError(`${command} isn't installed here; run this in a clone on a computer that has npm`)
  }
  if (error !== undefined) throw error

  if (status !== 0) process.stderr.write(output.join(''))
  return status
}

/**
 * Returns the `pnpm@VERSION` to install with. A change of the major version recreates node_modules, which has a running
 * shop's Node.js. So if another major version (10 or later) made node_modules, that version is used instead of the
 * pinned one. The launcher chooses the same way.
 */
export function choosePnpm(root: string): string {
  const manifest: { packageManager: string } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const pinned = manifest.packageManager.replace(/\+.*/, '')

  const stateFile = join(root, 'node_modules/.modules.yaml')
  if (!existsSync(stateFile)) return pinned
  const [, last, major] = /packageManager"?: "?((pnpm@\d{2,}\.)[\da-z.-]+)/.exec(readFileSync(stateFile, 'utf8')) ?? []
  return last === undefined || pinned.startsWith(`${major}`) ? pinned : last
}
