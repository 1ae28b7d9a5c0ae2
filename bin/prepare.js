/**
 * Builds the npm package. npm runs this script for `npm pack` and when it installs the project from a Git URL. pnpm
 * also runs it in a checkout, where there's nothing to do.
 */
import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'

const lockfile = 'pnpm-lock.yaml'

/** Each stamp is a copy of the lockfile, written after a full installation or one for packaging only. */
const checkoutStamp = '.bazaar/installed'
const packageStamp = '.bazaar/installed-package'

/** Build output goes to stderr, because scripts read the tarball's name from the stdout of `npm pack`. */
const stdio = ['ignore', 2, 2]

if (process.env.npm_config_user_agent?.startsWith('npm/')) {
  if (!isUpToDate(checkoutStamp) && !isUpToDate(packageStamp)) install()

  for (const name of ['cli', 'client', 'lab']) rmSync(`packages/${name}/bundle`, { recursive: true, force: true })
  process.argv.push('--package')
  await import('./bundle.js')

  execFileSync('node_modules/.bin/tsc', ['--build', 'packages/client'], { stdio })
  await import('./client-types.js')
}

function isUpToDate(stamp) {
  return existsSync(stamp) && readFileSync(stamp).equals(readFileSync(lockfile))
}

/** Installs dependencies with pnpm and the lockfile. npm would first query the registry for each of 200 packages. */
function install() {
  const { packageManager } = JSON.parse(readFileSync('package.json', 'utf8'))
  const pnpm = packageManager.replace(/\+.*/, '')
  const exclusions = ['infra', 'test', 'node'].flatMap(name => ['--filter', `!@bazaar/${name}`])
  const options = ['--frozen-lockfile', '--prefer-offline', '--config.confirmModulesPurge=false', ...exclusions]
  execFileSync('npx', ['--yes', pnpm, 'install', ...options], { stdio })

  mkdirSync('.bazaar', { recursive: true })
  copyFileSync(lockfile, packageStamp)
}
