import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { createTempDirectory } from '../support/temp-directory.ts'

/** Inside these namespaces, no packet can leave the test and no process can outlive it. */
const unshareArgs = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc', '--']

const probeScript = 'ip link add probe type veth peer name probe-peer && nft add table ip probe'
const isSupported = spawnSync('unshare', [...unshareArgs, 'sh', '-c', probeScript]).status === 0
const skip = !isSupported && 'needs nft and permission to create namespaces'

const workDirectory = createTempDirectory()

// A shell runs as PID 1 because, unlike Node.js, it reaps the processes whose parents were killed.
const initShell = ['sh', '-c', '"$@"; exit', 'sh']
const scenariosFile = join(import.meta.dirname, '../support/three-nodes/scenarios.ts')
const args = [...unshareArgs, ...initShell, process.execPath, scenariosFile, workDirectory]

t.spawn('unshare', args, { skip }, 'a shop runs on three nodes')
