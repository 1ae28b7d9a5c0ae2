import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import type { Test } from 'tap'
import { createTempDirectory } from '../temp-directory.ts'
import { repoRoot } from './markdown.ts'

/** Sets up an isolated network in which this computer also has a LAN address, as it would in a classroom. */
const setUpNetwork = [
  'ip link set lo up',
  'ip link add eth0 type veth peer name eth1',
  'ip address add 192.168.7.2/24 dev eth0',
  'ip link set eth0 up',
  'ip link set eth1 up',
].join(' && ')

const isRoot = process.getuid?.() === 0
const unshareArgs = ['--net', '--mount', ...(isRoot ? [] : ['--map-root-user']), 'bash', '-c']

/** The reason why the sandbox isn't available on this computer, or false if it is. */
export const sandboxSkipReason =
  spawnSync('unshare', [...unshareArgs, `${setUpNetwork} && type script nsenter curl openssl`]).status !== 0 &&
  'needs namespaces, ip, script, curl and openssl'

export interface Terminal {
  /** Everything that the command has printed so far. */
  output(): string
  /** The exit code, or null while the command is running. */
  exitCode(): number | null
  /** Presses Ctrl-C and waits for the command to exit. */
  interrupt(): Promise<void>
}

/**
 * Simulates a new user who has just cloned the project and types commands into terminals. Their PATH has the system's
 * Node.js and nothing from the clone. They get their own network namespace, so the default ports are free and no
 * command can reach another host. They also get their own /mnt.
 */
export async function createSandbox(t: Test) {
  const directory = createHomeDirectory()

  // This process keeps the namespaces alive until its stdin is closed. It prints a line once they're ready.
  const holderScript = `${setUpNetwork} && mount --bind mnt /mnt && echo && exec cat`
  const holder = spawn('unshare', [...unshareArgs, holderScript], { cwd: directory })
  await once(holder.stdout, 'data')

  const terminals: Terminal[] = []
  t.teardown(async () => {
    await Promise.all(terminals.map(terminal => terminal.interrupt()))
    holder.stdin.end()
  })

  const systemPath = (process.env.PATH ?? '').split(delimiter).filter(path => !path.includes('node_modules'))
  const env = {
    PATH: systemPath.join(delimiter),
    HOME: directory,
    TMPDIR: tmpdir(),
    SHELL: '/bin/bash',
    TERM: 'xterm',
    LANG: 'C.UTF-8',
  }

  const userArgs = isRoot ? [] : ['--user', '--preserve-credentials']
  const nsenterArgs = ['--target', `${holder.pid}`, '--net', '--mount', '--wd', ...userArgs]

  /** Runs a command in a new terminal. */
  const openTerminal = (line: string): Terminal => {
    const scriptArgs = ['--quiet', '--return', '--command', line, '/dev/null']
    const terminal = attachTerminal(
      spawn('nsenter', [...nsenterArgs, 'script', ...scriptArgs], { cwd: directory, env }),
    )
    terminals.push(terminal)
    return terminal
  }

  return { directory, openTerminal }
}

/** Creates a directory that looks enough like a clone for the documented commands, which can then write to it. */
function createHomeDirectory(): string {
  const directory = createTempDirectory()
  for (const path of ['bin', 'docs', 'mnt/new']) mkdirSync(join(directory, path), { recursive: true })
  for (const path of ['bin/bazaar', 'node_modules', 'examples', 'test']) {
    symlinkSync(join(repoRoot, path), join(directory, path))
  }

  return directory
}

/** Collects the output of a command, and answers yes to its confirmation prompts. */
function attachTerminal(child: ChildProcessWithoutNullStreams): Terminal {
  let output = ''
  let exitCode: number | null = null

  // The command may exit just before we write to it.
  child.stdin.on('error', () => {})
  child.stdout.setEncoding('utf8').on('data', text => {
    output += text
    if (/\[y\/N\]/i.test(text)) child.stdin.write('y\n')
  })

  const closed = once(child, 'close').then(([code]) => {
    exitCode = code ?? 1
  })

  return {
    output: () => stripVTControlCharacters(output).replaceAll('\r', ''),
    exitCode: () => exitCode,
    interrupt() {
      if (exitCode === null) child.stdin.write('\x03')
      return closed
    },
  }
}
