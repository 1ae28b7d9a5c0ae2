/**
 * npm and pnpm run this script to pack the project or to install it from a Git URL, which both build the npm package.
 * They also run it for an installation in a checkout, which npm hands over to the launcher and pnpm does by itself.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'

/**
 * Build output goes to stderr, because scripts read the tarball's name from the stdout of `npm pack`.
 *
 * @type {import('node:child_process').StdioOptions}
 */
const stdio = ['ignore', 2, 2]

/** The package managers' settings that say how to download packages, and where to cache them. */
const downloadSettingPattern =
  /registry|proxy|auth|ssl|fetch|offline|cache|config_store.dir|\/\/|config$|_(ca|cafile|cert|key)$/i

const { npm_command: command = '', npm_execpath: packageManagerPath = '' } = process.env

// The user agent doesn't say which program this is, because npm inherits it when pnpm starts npm.
if (basename(packageManagerPath) === 'npm-cli.js') {
  if (isInstallInCheckout()) runLauncher('setup', '--test-tools')
  else if (command === 'link') runLauncher('setup')
  else await buildPackage()
} else if (['pack', 'publish'].includes(command)) {
  await buildPackage()
}

function isInstallInCheckout() {
  const { npm_config_local_prefix: project, npm_config_global: isGlobal, npm_config_user_agent: agent } = process.env
  // For a Git URL, both run `npm install` in a temporary clone. npm sets this variable, and pnpm its own user agent.
  const isTemporaryClone = '_PACOTE_NO_PREPARE_' in process.env || agent?.startsWith('pnpm/')

  return ['install', 'ci'].includes(command) && project === process.cwd() && !isGlobal && !isTemporaryClone
}

async function buildPackage() {
  // The launcher looks after a checkout that it or `pnpm install` has set up.
  if (existsSync('.bazaar/installed') || existsSync('tools/node/node_modules')) runLauncher('setup')
  else installBuildDependencies()

  for (const name of ['cli', 'client', 'lab']) rmSync(`packages/${name}/bundle`, { recursive: true, force: true })
  process.argv.push('--package')
  await import('./bundle.js')

  execFileSync('node_modules/.bin/tsc', ['--build', 'packages/client'], { stdio })
  await import('../tools/build/client-types.js')
}

/** @param {string[]} args */
function runLauncher(...args) {
  const launcher = join(import.meta.dirname, 'bazaar')
  if (spawnSync(launcher, args, { stdio }).status !== 0) process.exit(1)
}

/** Installs dependencies with pnpm and the lockfile. npm would first query the registry for each of 200 packages. */
function installBuildDependencies() {
  const { packageManager } = JSON.parse(readFileSync('package.json', 'utf8'))
  const pnpm = packageManager.replace(/\+.*/, '')
  const exclusions = ['infra', 'test', 'node'].flatMap(name => ['--filter', `!@bazaar/${name}`])
  const options = ['--frozen-lockfile', '--prefer-offline', '--config.confirmModulesPurge=false', ...exclusions]

  // The user's options arrive as variables. Those such as `--prod` and `--dir` are meant for the user's own project.
  const variables = Object.entries(process.env).filter(
    ([name]) => !name.startsWith('npm_config_') || downloadSettingPattern.test(name),
  )
  execFileSync('npx', ['--yes', pnpm, 'install', ...options], { stdio, env: Object.fromEntries(variables) })
}
