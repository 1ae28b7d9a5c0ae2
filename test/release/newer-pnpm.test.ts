// The real pnpm 12 installs a clone, although package.json pins pnpm 10. Each test starts with what the last has left.
import { cpSync, existsSync, globSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { repoRoot } from '../support/exec.ts'
import { packageManager, runPnpm } from '../support/pnpm.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { TestShop } from '../support/test-shop.ts'
import { createUserClone } from '../support/user-clone.ts'
import { waitFor } from '../support/wait.ts'

const newerPnpm = 'pnpm@12.31.0'
const nodePackage = `node-linux-${process.arch}`
const olderNodeVersion = '24.23.0'

const { clone, shell } = await createUserClone()
const shop = new TestShop(t, { repoDirectory: clone })

/** Returns the pnpm that made a project's node_modules. */
function readInstaller(project: string): string {
  return JSON.parse(readFileSync(join(project, 'node_modules/.modules.yaml'), 'utf8')).packageManager
}

function edit(file: string, pattern: RegExp, replacement: string): void {
  writeFileSync(join(clone, file), readFileSync(join(clone, file), 'utf8').replace(pattern, replacement))
}

/** Checks out a commit with an older Node.js. The tag `next` has the files as they are in this checkout. */
async function checkOutOlderNode(): Promise<void> {
  const commit = 'git -c user.name=Test -c user.email=test@example.com commit --quiet --all --message'
  await shell(`${commit} next && git tag next`)

  const older = `${nodePackage}@${olderNodeVersion}`
  const [integrity] = /sha512-\S+/.exec(await shell(`npm view ${older} dist.integrity`))
  edit('tools/node/package.json', new RegExp(`(?<="${nodePackage}": ")[\\d.]+`), olderNodeVersion)
  edit('pnpm-lock.yaml', new RegExp(`${nodePackage}@[\\d.]+`, 'g'), older)
  edit('pnpm-lock.yaml', new RegExp(`(?<=${older}:\\s+resolution: {integrity: )[^}]+`), integrity)
  const versions = `specifier: ${olderNodeVersion}$1version: ${olderNodeVersion}`
  edit('pnpm-lock.yaml', new RegExp(`(?<=${nodePackage}:\\s+)specifier: \\S+(\\s+)version: \\S+`), versions)
  await shell(`${commit} older`)
}

async function getReplica(): Promise<{ pid: number; state: string }> {
  const { processes } = JSON.parse((await shop.run('status', '--json')).stdout)
  return processes.find(({ name }) => name === 'order-1')
}

t.test("pnpm 12 runs a script without replacing the pinned pnpm's installation", async t => {
  const project = createTempDirectory()
  const manifest = { packageManager, scripts: { dev: 'true' }, dependencies: { ms: '2.1.3' } }
  writeFileSync(join(project, 'package.json'), JSON.stringify(manifest))
  cpSync(join(repoRoot, 'pnpm-workspace.yaml'), join(project, 'pnpm-workspace.yaml'))
  await runPnpm(project, 'install')

  await shell(`cd '${project}' && npx --yes ${newerPnpm} dev`)
  t.equal(readInstaller(project), packageManager.replace(/\+.*/, ''))
})

t.test('pnpm 12 installs and builds by itself, and changes no tracked file', async t => {
  await checkOutOlderNode()
  await shell(`npx --yes ${newerPnpm} install --prefer-offline`)
  t.notMatch(await shell(`npx --yes ${newerPnpm} build`), 'installing dependencies')

  t.equal(readInstaller(clone), newerPnpm)
  t.equal(await shell('git status --short'), '')
})

t.test('after an upgrade to another Node.js and more installations, a killed replica still restarts', async t => {
  const getNode = () => realpathSync(join(clone, 'node_modules', nodePackage, 'bin/node'))
  const supervisorNode = getNode()
  await shop.up()

  t.match(await shop.runOrThrow('upgrade', '--to', 'next'), 'installing dependencies')
  t.match(await shop.runOrThrow('install', '--aws'), 'installing the AWS tools')
  t.not(getNode(), supervisorNode)
  t.ok(existsSync(supervisorNode))
  t.equal(readInstaller(clone), newerPnpm)

  const killed = await getReplica()
  process.kill(killed.pid, 'SIGKILL')
  await waitFor('the replica to restart', async () => {
    const { pid, state } = await getReplica()
    return pid !== killed.pid && state === killed.state
  })
  t.hasStrict(await shop.requestOrThrow('POST', '/orders', { name: 'Fox', quantity: 1 }), { order_number: 1 })
})

t.test("the launcher repairs pnpm 12's installation", async t => {
  const patterns = [
    `node_modules/${nodePackage}/bin/node`,
    'node_modules/.pnpm/fastify@*',
    'apps/order/node_modules/pg',
  ]
  const paths = patterns.map(pattern => join(clone, globSync(pattern, { cwd: clone })[0]))
  for (const path of paths) rmSync(path, { recursive: true })

  await shell('./bin/bazaar install')
  for (const path of paths) t.ok(existsSync(path), path)
  t.equal(readInstaller(clone), newerPnpm)
})
