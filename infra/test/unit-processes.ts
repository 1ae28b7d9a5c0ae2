import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { globSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { waitFor } from '../../test/support/wait.ts'
import { repositoryRoot, spawnTiedToParent } from './mock-aws.ts'

/**
 * Starts the shop that an instance with this user data would run: it writes the units as the boot script does, and runs
 * their processes without systemd. The data stays in `directory`, so calling this again after `kill` is a reboot.
 */
export async function bootFromUserData(userData: string, directory: string): Promise<{ kill(): Promise<void> }> {
  const [unitDirectory, dataDirectory] = [join(directory, 'units'), join(directory, 'volume')]
  for (const path of [unitDirectory, dataDirectory]) mkdirSync(path, { recursive: true })

  const [, port = ''] = /^readonly PORT='(\d+)'$/m.exec(userData) ?? []
  const main = join(repositoryRoot, 'packages/cli/dist/main.js')
  const args = [main, 'deploy', 'units', '--to', unitDirectory, '--data', dataDirectory, '--port', port]
  execFileSync(process.execPath, args, { env: parseVariables(userData, /^export (BAZAAR_\w+)='(.*)'$/gm) })

  const processes = globSync(join(unitDirectory, '*.service')).map(path => {
    const unit = readFileSync(path, 'utf8')
    const [, entry = ''] = /^ExecStart=\S+ (.+)$/m.exec(unit) ?? []
    const env = { PATH: process.env.PATH, ...parseVariables(unit, /^Environment="(\w+)=(.*)"$/gm) }

    const child = spawnTiedToParent(process.execPath, [entry], env)
    return { child, exit: once(child, 'exit') }
  })

  const isReady = async () => (await fetch(`http://127.0.0.1:${port}/ready`).catch(() => null))?.ok === true
  await waitFor('the shop is ready', isReady)

  return {
    async kill() {
      for (const { child } of processes) child.kill('SIGKILL')
      await Promise.all(processes.map(({ exit }) => exit))
    },
  }
}

function parseVariables(text: string, pattern: RegExp): Record<string, string> {
  return Object.fromEntries(Array.from(text.matchAll(pattern), ([, name, value]) => [name, value]))
}
