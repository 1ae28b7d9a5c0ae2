import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pollUntil } from '@bazaar/contract'
import t from 'tap'
import { findMissingPrograms, repoRoot, run } from '../support/exec.ts'
import { findFreePort } from '../support/free-port.ts'
import { createPackageTarball } from '../support/npm-pack.ts'
import { waitFor } from '../support/wait.ts'

// Runs the image from `Containerfile` the way Docker would: without root, with 512 MB of memory, and with a read-only
// file system apart from its volume.

type Podman = (...args: string[]) => Promise<string>

/** This timeout only ends a hang. On a busy computer, a container can take minutes to start. */
const startupTimeoutMs = 300_000

/** The release workflow passes in the saved `bazaar` image that it's about to publish. The test then always runs. */
const imageFile = process.env.IMAGE_FILE
const skip = imageFile === undefined && getSkipReason()

const directory = mkdtempSync(join(tmpdir(), 'bazaar-container-'))
t.teardown(() => rmSync(directory, { recursive: true }))

/** Archives Node.js and Debian's essential programs with their libraries, as a substitute for the Node.js image. */
const archiveSystemScript = `
  essential=$(dpkg-query -Wf '\${Essential} \${binary:Package}\\n' | sed -n 's/^yes //p')
  programs=$(dpkg -L $essential | sed -nE 's,^(/usr)?/bin/,/bin/,p' | xargs ls -d 2>/dev/null)
  libraries=$(ldd $programs "$1" 2>/dev/null | sed -nE 's,^\\s.*(\\s|^)(/\\S+) \\(0x.*,\\2,p; s,^\\s(/\\S+) \\(0x.*,\\1,p' | sort -u)
  mkdir -p system/usr/local/bin system/etc && cp "$1" system/usr/local/bin/node
  cp --parents --dereference $programs /usr/bin/env $libraries system && tar -cf system.tar -C system .`

t.test('a shop runs in a container and keeps its orders when the container is killed', { skip }, async t => {
  const limits = ['--ulimit', 'nofile=8192:8192']
  const globalOptions = ['--runtime', 'runc', '--root', join(directory, 'images'), '--runroot', join(directory, 'run')]
  const podman: Podman = (...args) => run('podman', [...globalOptions, ...args])
  t.teardown(() => removeContainer(podman))

  if (imageFile === undefined) await buildImage(podman, limits)
  else await podman('load', '--input', imageFile)

  const port = await findFreePort()
  const url = `http://127.0.0.1:${port}`
  const settings = ['--env', `BAZAAR_PORT=${port}`, '--env', 'BAZAAR_HOST=127.0.0.1', '--network', 'host']
  const options = [
    '--read-only',
    '--memory',
    '512m',
    '--volume',
    'data:/data',
    ...limits,
    '--ulimit',
    'nproc=4096:4096',
  ]

  await podman('run', '--detach', '--name', 'shop', ...options, ...settings, 'bazaar')

  const isReady = () =>
    fetch(`${url}/ready`).then(
      ({ ok }) => ok,
      () => false,
    )

  t.ok(await pollUntil(isReady, startupTimeoutMs), 'the shop starts')
  const response = await fetch(`${url}/orders`, { method: 'POST', body: '{"name":"Tux","quantity":1}' })
  t.equal(response.status, 200)
  t.match(await podman('exec', 'shop', 'id'), 'uid=1000')
  t.match(await podman('logs', 'shop'), `ready ${url}`)

  await podman('healthcheck', 'run', 'shop')

  await podman('kill', '--signal', 'KILL', 'shop')
  await podman('wait', 'shop')
  await podman('start', 'shop')
  t.ok(await pollUntil(isReady, startupTimeoutMs), 'the shop starts again')

  const orderResponse = await fetch(`${url}/orders/1`)
  t.match(await orderResponse.json(), { data: { name: 'Tux' } }, 'the order is still there')
})

function getSkipReason(): string | false {
  if (process.getuid?.() !== 0) return 'needs root'

  const missingPrograms = findMissingPrograms('podman', 'runc', 'dpkg-query', 'npm')
  return missingPrograms.length > 0 && `needs ${missingPrograms.join(', ')}`
}

async function buildImage(podman: Podman, limits: readonly string[]): Promise<void> {
  const [tarball] = await Promise.all([
    createPackageTarball(directory),
    run('sh', ['-ec', archiveSystemScript, 'sh', process.execPath], { cwd: directory }),
  ])
  const systemArchive = join(directory, 'system.tar')
  await podman('import', '--quiet', '--change', 'ENV PATH=/usr/local/bin:/usr/bin:/bin', systemArchive, 'node')

  // The first stage of `Containerfile` only packs the sources, which is already done, so we build just the last one.
  const context = join(directory, 'context')
  mkdirSync(join(context, 'package'), { recursive: true })
  await run('tar', ['-xzf', tarball, '-C', join(context, 'package'), '--strip-components=1'])

  const containerfile = readFileSync(join(repoRoot, 'Containerfile'), 'utf8')
  const lastStage = containerfile
    .slice(containerfile.lastIndexOf('FROM '))
    .replace('COPY --from=build /package', 'COPY package')
  writeFileSync(join(context, 'Containerfile'), `ARG NODE\n${lastStage}`)

  // Only the Docker image format supports health checks.
  const buildOptions = ['--quiet', '--layers=false', '--pull=never', '--format', 'docker', ...limits]
  const imageOptions = ['--build-arg', 'NODE=localhost/node', '--tag', 'bazaar']
  await podman('build', ...buildOptions, ...imageOptions, '--file', join(context, 'Containerfile'), context)
}

async function removeContainer(podman: Podman): Promise<void> {
  await podman('rm', '--force', '--ignore', 'shop')

  // Podman's cleanup process runs a little longer, and it mounts the image storage again.
  const usesDirectory = (cmdlinePath: string) => readProcFile(cmdlinePath).includes(directory)
  await waitFor('Podman to finish', () => !globSync('/proc/[0-9]*/cmdline').some(usesDirectory))

  const mountPoints = readProcFile('/proc/self/mounts')
    .split('\n')
    .map(line => line.split(' ')[1] ?? '')
    .filter(mountPoint => mountPoint.startsWith(directory))
  for (const mountPoint of mountPoints.reverse()) await run('umount', ['--lazy', mountPoint])
}

/** Returns an empty string if the process has already exited. */
function readProcFile(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
