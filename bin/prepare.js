/**
 * Builds the files of the npm package. npm runs this for `npm pack`, and when it installs the project from a git address. pnpm
 * also runs it in a clone, where there is nothing to do.
 */
import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'

const lockfile = 'pnpm-lock.yaml'

/** These files have a copy of the lockfile after an installation: of a clone, or of only the parts that the package needs. */
const stamps = ['.bazaar/installed', '.bazaar/installed-package']
const stdio = ['ignore', 2, 2]

if (process.env.npm_config_user_agent?.startsWith('npm/')) {
  const isInstalled = stamps.some(stamp => existsSync(stamp) && readFileSync(stamp).equals(readFileSync(lockfile)))
  if (!isInstalled) install()
  execFileSync('node_modules/.bin/tsc', ['--build'], { stdio })
  for (const part of ['cli', 'client', 'lab']) rmSync(`packages/${part}/bundle`, { recursive: true, force: true })
  process.argv.push('--package')
  await import('./bundle.js')
  await import('./client-types.js')
}

/** Installs the dependencies with pnpm and the lockfile. npm itself would first ask the registry about each of 200 packages. */
function install() {
  const { packageManager } = JSON.parse(readFileSync('package.json', 'utf8'))
  const pnpm = packageManager.replace(/\+.*/, '')
  const others = ['infra', 'test', 'node'].flatMap(part => ['--filter', `!@bazaar/${part}`])
  const options = ['--frozen-lockfile', '--prefer-offline', '--config.confirmModulesPurge=false', ...others]
  execFileSync('npx', ['--yes', pnpm, 'install', ...options], { stdio })
  mkdirSync('.bazaar', { recursive: true })
  copyFileSync(lockfile, stamps[1])
}
