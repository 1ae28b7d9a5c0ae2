/** Chooses the service's Unix user, and makes sure that it can reach the files that the shop needs. */

import { execFileSync, spawnSync } from 'node:child_process'
import { readdirSync, statSync } from 'node:fs'
import { userInfo } from 'node:os'
import { listReplicaDirectories } from '@bazaar/cluster'
import { pathExists } from '@bazaar/data-directory'
import { CommandLineError, cliEntryPoint, projectRoot } from '@bazaar/terminal'

/** The unit has its own empty /tmp and /var/tmp. */
const privateDirectoryPattern = /^(?:\/var)?\/tmp(?:\/|$)/

/** Prefers the user who ran sudo. If the code is in a home directory that they can't enter, its owner runs the shop. */
export function chooseServiceUser(): string {
  const caller = process.env.SUDO_USER ?? userInfo().username
  if (process.getuid?.() !== 0 || canAccess(caller, 'read', cliEntryPoint)) return caller

  return readUserProperty(String(statSync(projectRoot).uid), '--user') ?? caller
}

/** Throws unless the service will be able to read the code and the `files`, which are labeled by their option. */
export function assertServiceCanRead(user: string, files: Readonly<Record<string, string>>): void {
  if (readUserProperty(user, '--user') === null) {
    throw new CommandLineError(`there is no user "${user}"; create it with: sudo useradd --system ${user}`)
  }

  for (const path of [cliEntryPoint, process.execPath]) {
    assertNotTemporary('Bazaar and Node.js', path)
    if (canAccess(user, 'read', path)) continue
    throw new CommandLineError(`user ${user} can't read ${path}; move it to /opt, or choose another --user`)
  }

  for (const [option, path] of Object.entries(files)) {
    assertNotTemporary(option, path)
    if (canAccess(user, 'read', path)) continue
    throw new CommandLineError(`user ${user} can't read ${option} ${path}; check the path and its permissions`)
  }
}

/** The service's user must own the shop's files, even if root or another user created them. */
export function handOverDataDirectory(user: string, directory: string): void {
  assertNotTemporary('--data', directory)
  createPrivateDirectory(user, directory)
  assertWritable(user, '--data', directory)
  if (listReplicaDirectories(directory).length > 0) execFileSync('chown', ['-R', `${user}:`, `${directory}/`])
}

/** Takes over a missing or empty directory. One that is in use keeps its owner, because others may depend on it. */
export function prepareBackupDirectory(user: string, directory: string): void {
  assertNotTemporary('--backup-to', directory)

  // The root of a new disk has only lost+found.
  const isUnused = !pathExists(directory) || readdirSync(directory).every(name => name === 'lost+found')
  if (isUnused && !canAccess(user, 'write', directory)) createPrivateDirectory(user, directory)
  assertWritable(user, '--backup-to', directory)
}

/** Returns the command line that runs a program as a user, without capabilities, as a service would. */
export function buildCommandAsUser(user: string, command: readonly string[]): [string, string[]] {
  const identity = [`--reuid=${user}`, `--regid=${readUserProperty(user, '--group')}`, '--init-groups']
  return ['setpriv', [...identity, '--inh-caps=-all', '--bounding-set=-all', '--reset-env', '--', ...command]]
}

function createPrivateDirectory(user: string, directory: string): void {
  execFileSync('install', ['--directory', '--mode=700', `--owner=${user}`, directory])
}

function assertWritable(user: string, option: string, directory: string): void {
  if (canAccess(user, 'write', directory)) return
  throw new CommandLineError(
    `user ${user} can't write to ${option} ${directory}; choose a new directory in a place such as /srv`,
  )
}

function assertNotTemporary(label: string, path: string): void {
  if (!privateDirectoryPattern.test(path)) return
  throw new CommandLineError(`${label} can't be in a temporary directory, which the service can't see: ${path}`)
}

function canAccess(user: string, access: 'read' | 'write', path: string): boolean {
  const { status, error } = spawnSync(...buildCommandAsUser(user, ['test', access === 'read' ? '-r' : '-w', path]))
  if (error !== undefined) throw error
  return status === 0
}

/** Returns the name of a user or of their group, or null if there is no such user. */
function readUserProperty(user: string, property: '--user' | '--group'): string | null {
  const { status, stdout } = spawnSync('id', [property, '--name', '--', user], { encoding: 'utf8' })
  return status === 0 ? stdout.trim() : null
}
