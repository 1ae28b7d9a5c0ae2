import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'

/** In these namespaces, no packet can leave the test, and no process can outlive it. */
const unshare = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc', '--']
const probe = 'ip link add a-link type veth peer name its-end && nft add table ip probe'
const missing =
  spawnSync('unshare', [...unshare, 'sh', '-c', probe]).status !== 0 && 'needs namespaces of its own, and nft'

const folder = mkdtempSync(join(tmpdir(), 'bz-'))
process.on('exit', () => rmSync(folder, { recursive: true, maxRetries: 5 }))

// The shell is the first process, because it takes care of the processes whose parents were killed.
const stories = [
  'sh',
  '-c',
  '"$@"; exit',
  'sh',
  process.execPath,
  join(import.meta.dirname, '../support/three-nodes/scenarios.ts'),
]

t.spawn('unshare', [...unshare, ...stories, folder], { skip: missing }, 'a shop on three machines')
