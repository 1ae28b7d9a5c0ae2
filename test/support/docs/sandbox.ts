import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import type { Test } from 'tap'
import { repoRoot } from './markdown.ts'

/** A network with only this computer in it, which has an address beside 127.0.0.1, as in a classroom. */
const network = [
  'ip link set lo up',
  'ip link add eth0 type veth peer name eth1',
  'ip address add 192.168.7.2/24 dev eth0',
  'ip link set eth0 up',
  'ip link set eth1 up',
].join(' && ')

const isRoot = process.getuid?.() === 0
const unshare = ['--net', '--mount', ...(isRoot ? [] : ['--map-root-user']), 'bash', '-c']

/** Why no newcomer can be imitated on this machine; false if one can. */
export const sandboxSkipReason =
  spawnSync('unshare', [...unshare, `${network} && type script nsenter curl openssl`]).status !== 0 &&
  'needs namespaces, ip, script, curl and openssl'

export interface Terminal {
  /** All that the command has printed so far. */
  output(): string
  /** The exit status; null while the command runs. */
  exitCode(): number | null
  /** Presses Ctrl-C, and waits until the command has ended. */
  interrupt(): Promise<void>
}

/**
 * Somebody who has just cloned the project, and types commands into terminals. He has the machine's own Node on his PATH, and
 * nothing of the clone. His network is his own, so the usual ports are free, and no command can reach another host.
 * His /mnt is his own, too.
 */
export async function createSandbox(t: Test) {
  const folder = mkdtempSync(join(tmpdir(), 'bazaar-documents-'))
  for (const own of ['bin', 'docs', 'mnt/new']) mkdirSync(join(folder, own), { recursive: true })
  for (const shared of ['bin/bazaar', 'node_modules', 'examples', 'test']) {
    symlinkSync(join(repoRoot, shared), join(folder, shared))
  }

  const holder = spawn('unshare', [...unshare, `${network} && mount --bind mnt /mnt && echo && exec cat`], {
    cwd: folder,
  })
  await once(holder.stdout, 'data')

  const terminals: Terminal[] = []
  t.teardown(async () => {
    await Promise.all(terminals.map(terminal => terminal.interrupt()))
    holder.stdin.end()
    rmSync(folder, { recursive: true })
  })

  const PATH = (process.env.PATH ?? '').split(delimiter).filter(path => !path.includes('node_modules'))
  const env = {
    PATH: PATH.join(delimiter),
    HOME: folder,
    TMPDIR: tmpdir(),
    SHELL: '/bin/bash',
    TERM: 'xterm',
    LANG: 'C.UTF-8',
  }

  const enter = [
    '--target',
    `${holder.pid}`,
    '--net',
    '--mount',
    '--wd',
    ...(isRoot ? [] : ['--user', '--preserve-credentials']),
  ]

  /** Types a command into a new terminal, and answers yes if it asks. */
  const type = (line: string): Terminal => {
    const child = spawn('nsenter', [...enter, 'script', '--quiet', '--return', '--command', line, '/dev/null'], {
      cwd: folder,
      env,
    })
    let said = ''
    let status: number | null = null
    child.stdin.on('error', () => {})
    child.stdout.setEncoding('utf8').on('data', text => {
      said += text
      if (/\[y\/N\]/i.test(text)) child.stdin.write('y\n')
    })

    const ended = once(child, 'close').then(([code]) => {
      status = code ?? 1
    })

    const interrupt = (): Promise<void> => {
      if (status === null) child.stdin.write('\x03')
      return ended
    }

    const terminal = {
      output: () => stripVTControlCharacters(said).replaceAll('\r', ''),
      exitCode: () => status,
      interrupt,
    }
    terminals.push(terminal)

    return terminal
  }

  return { folder, type }
}
