import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { findMissingPrograms, repoRoot, run } from '../support/exec.ts'
import { findFreePort } from '../support/free-port.ts'
import { createPackageTarball } from '../support/npm-pack.ts'
import { waitFor } from '../support/wait.ts'

// The image of `Containerfile` as docker would run it: no root, nothing to write on but its volume, 512 MB.

/** A release gives the saved image `bazaar` that it is about to publish. The test is then never skipped. */
const imageFile = process.env.IMAGE_FILE
const lacking = findMissingPrograms('podman', 'runc', 'dpkg-query', 'npm')
const whyNot = process.getuid?.() !== 0 ? 'needs root' : lacking.length > 0 && `needs ${lacking.join(', ')}`
const skip = imageFile === undefined && whyNot
const folder = mkdtempSync(join(tmpdir(), 'bazaar-container-'))
t.teardown(() => rmSync(folder, { recursive: true }))

/** Archives Node and the programs that every Debian has, with their libraries. This stands in for the image of Node. */
const archiveSystem = `
  essential=$(dpkg-query -Wf '\${Essential} \${binary:Package}\\n' | sed -n 's/^yes //p')
  programs=$(dpkg -L $essential | sed -nE 's,^(/usr)?/bin/,/bin/,p' | xargs ls -d 2>/dev/null)
  libraries=$(ldd $programs "$1" 2>/dev/null | sed -nE 's,^\\s.*(\\s|^)(/\\S+) \\(0x.*,\\2,p; s,^\\s(/\\S+) \\(0x.*,\\1,p' | sort -u)
  mkdir -p system/usr/local/bin system/etc && cp "$1" system/usr/local/bin/node
  cp --parents --dereference $programs /usr/bin/env $libraries system && tar -cf system.tar -C system .`

t.test('a shop in a container', { skip }, async t => {
  const limits = ['--ulimit', 'nofile=8192:8192']
  const podman = (...words: string[]) =>
    run('podman', ['--runtime', 'runc', '--root', join(folder, 'images'), '--runroot', join(folder, 'run'), ...words])
  t.teardown(async () => {
    await podman('rm', '--force', '--ignore', 'shop')
    // Whoever looked after the container cleans up for a moment longer, which mounts the storage of the images again.
    await waitFor('podman is done', () => !globSync('/proc/[0-9]*/cmdline').some(path => read(path).includes(folder)))

    const mounts = read('/proc/self/mounts')
      .split('\n')
      .map(line => line.split(' ')[1] ?? '')

    for (const place of mounts.filter(place => place.startsWith(folder)).reverse()) {
      await run('umount', ['--lazy', place])
    }
  })

  await (imageFile === undefined ? build(podman, limits) : podman('load', '--input', imageFile))

  const port = await findFreePort()
  const shop = `http://127.0.0.1:${port}`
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
    fetch(`${shop}/ready`).then(
      ({ ok }) => ok,
      () => false,
    )

  await waitFor('ready', isReady)
  const bought = await fetch(`${shop}/orders`, { method: 'POST', body: '{"name":"Tux","quantity":1}' })
  t.equal(bought.status, 200)
  t.match(await podman('exec', 'shop', 'id'), 'uid=1000')
  t.match(await podman('logs', 'shop'), `ready ${shop}`)

  await podman('healthcheck', 'run', 'shop')

  await podman('kill', '--signal', 'KILL', 'shop')
  await podman('wait', 'shop')
  await podman('start', 'shop')
  await waitFor('ready again', isReady)
  t.match(await (await fetch(`${shop}/orders/1`)).json(), { data: { name: 'Tux' } }, 'every order is there')
})

async function build(podman: (...words: string[]) => Promise<string>, limits: readonly string[]): Promise<void> {
  const [tarball] = await Promise.all([
    createPackageTarball(folder),
    run('sh', ['-ec', archiveSystem, 'sh', process.execPath], { cwd: folder }),
  ])
  await podman(
    'import',
    '--quiet',
    '--change',
    'ENV PATH=/usr/local/bin:/usr/bin:/bin',
    join(folder, 'system.tar'),
    'node',
  )

  // The first stage of the file packs the sources, which `pack` has done.
  const context = join(folder, 'context')
  mkdirSync(join(context, 'package'), { recursive: true })
  await run('tar', ['-xzf', tarball, '-C', join(context, 'package'), '--strip-components=1'])
  const text = readFileSync(join(repoRoot, 'Containerfile'), 'utf8')
  const last = text.slice(text.lastIndexOf('FROM ')).replace('COPY --from=build /package', 'COPY package')
  writeFileSync(join(context, 'Containerfile'), `ARG NODE\n${last}`)

  // Only this format has the check of its health.
  const words = [
    'build',
    '--quiet',
    '--layers=false',
    '--pull=never',
    '--format',
    'docker',
    ...limits,
    '--build-arg',
    'NODE=localhost/node',
    '--tag',
    'bazaar',
  ]

  await podman(...words, '--file', join(context, 'Containerfile'), context)
}

/** Empty where the process has ended. */
function read(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
