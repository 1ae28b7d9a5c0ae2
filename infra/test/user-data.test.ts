import assert from 'node:assert/strict'
import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { inflateSync } from 'node:zlib'
import { SSMClient } from '@aws-sdk/client-ssm'
import t from 'tap'
import { createTempDirectory } from '../../test/support/temp-directory.ts'
import { minifyPython, minifyShell, renderPythonPrograms } from '../lib/user-data.ts'
import { repositoryRoot } from './mock-aws.ts'

const tempDir = createTempDirectory()

const scriptSource = readFileSync(join(repositoryRoot, 'infra/lib/user-data.sh'), 'utf8')

/** Returns these functions of the setup script, and the Python programs, minified as the instance gets them. */
function loadFunctions(...names: string[]): string {
  const functions = names.map(name => {
    const [source] = new RegExp(`^${name}\\(\\) {$[\\s\\S]*?^}$`, 'm').exec(scriptSource) ?? []
    assert(source !== undefined, `user-data.sh has no function ${name}`)
    return minifyShell(source)
  })

  return [...renderPythonPrograms(), ...functions].join('\n')
}

function runBash(...script: string[]) {
  return spawnSync('bash', ['-c', ['set -euo pipefail', ...script].join('\n')], { encoding: 'utf8' })
}

t.test('no function declares a local variable that is globally read-only', async t => {
  const listDeclaredNames = (keyword: string) =>
    Array.from(scriptSource.matchAll(new RegExp(`^ *${keyword} (.+)$`, 'gm')), ([, rest = '']) => rest)
      .flatMap(rest => rest.replaceAll(/\$?\(.*\)|'[^']*'/g, '').split(' '))
      .map(declared => declared.replace(/=.*/, ''))

  const readonlyNames = new Set(listDeclaredNames('readonly'))
  t.ok(
    readonlyNames.has('deployment_file') && listDeclaredNames('local').includes('device'),
    'both kinds of declaration are found',
  )
  t.same(
    listDeclaredNames('local').filter(name => readonlyNames.has(name)),
    [],
  )
})

t.test("minifying a Python program doesn't change what it does", async t => {
  // Prints the syntax tree of standard input, without docstrings.
  const dumpSyntaxTree = `
import ast, sys
tree = ast.parse(sys.stdin.read())
for node in ast.walk(tree):
    if isinstance(node, (ast.Module, ast.FunctionDef)) and ast.get_docstring(node):
        del node.body[0]
print(ast.dump(tree))`
  const parse = (input: string) => execFileSync('python3', ['-c', dumpSyntaxTree], { input, encoding: 'utf8' })

  const programsDir = join(repositoryRoot, 'infra/lib/user-data')
  for (const file of readdirSync(programsDir).filter(name => name.endsWith('.py'))) {
    const source = readFileSync(join(programsDir, file), 'utf8')
    t.equal(parse(minifyPython(source)), parse(source), file)
  }
})

t.test("a package whose digest doesn't match the lockfile is not unpacked", async t => {
  const home = createTempDirectory()
  mkdirSync(join(home, 'registry/thing/-'), { recursive: true })
  mkdirSync(join(home, 'package'))
  writeFileSync(join(home, 'package/file'), 'content')

  const archive = join(home, 'registry/thing/-/thing-1.0.0.tgz')
  spawnSync('tar', ['-czf', archive, '-C', home, 'package'])
  const digest = createHash('sha512').update(readFileSync(archive))
  const integrity = `sha512-${digest.copy().digest('base64')}`
  writeFileSync(
    join(home, 'pnpm-lock.yaml'),
    `packages:\n\n  other-thing@1.0.0:\n    resolution: {integrity: sha512-AAAA}\n\n  thing@1.0.0:\n    resolution: {integrity: ${integrity}}\n`,
  )

  const variables = `install_dir=${home} build_dir=${home} REGISTRY=file://${home}/registry download_timeout=120 max_attempts=1`
  const functions = loadFunctions('read_lockfile', 'retry', 'install_package')
  const bash = (command: string) => runBash(variables, functions, command)
  t.equal(bash('read_lockfile thing').stdout, `1.0.0 ${digest.digest('hex')}\n`)

  const tampered = bash(`install_package thing 1.0.0 ${'0'.repeat(128)}`)
  t.match(tampered, { status: 1, stdout: /FAILED/ })
  t.notOk(existsSync(join(home, 'thing-1.0.0')))
  t.equal(bash('install_package thing $(read_lockfile thing)').status, 0)
  t.equal(readFileSync(join(home, '.thing/file'), 'utf8'), 'content')
})

t.test('only a commit that bundles compiled code gets the compiler', async t => {
  const build = createTempDirectory()
  const listCommands = (compilerConfig: string) => {
    writeFileSync(join(build, 'tsconfig.base.json'), compilerConfig)
    writeFileSync(join(build, 'package.json'), readFileSync(join(repositoryRoot, 'package.json')))
    rmSync(join(build, '.complete'), { force: true })

    const stubs = ['read_lockfile() { echo 1 0; }', 'install_package() { echo "$1"; }', 'timeout() { echo "$*"; }']
    const functions = loadFunctions('needs_compiler', 'toolchain', 'build')
    const variables = `build_dir=${build} build_timeout=1 node=node`
    return runBash(variables, ...stubs, 'sync() { :; }', functions, 'toolchain', 'build').stdout
  }

  const current = listCommands(readFileSync(join(repositoryRoot, 'tsconfig.base.json'), 'utf8'))
  t.match(current, /node bin\/bundle\.js\n$/)
  t.notMatch(current, 'typescript')

  const older = listCommands('{ "compilerOptions": { "composite": true } }')
  t.match(older, /^@typescript\/typescript-linux-x64\n.*\/tsc -b .*node bin\/bundle\.js\n$/ms)
})

t.test('the instance signs its request for a parameter like the AWS SDK', async t => {
  const keys = { accessKeyId: 'AKIDEXAMPLE', secretAccessKey: 'secret/+', sessionToken: 'to/ken==' }
  const role = { AccessKeyId: keys.accessKeyId, SecretAccessKey: keys.secretAccessKey, Token: keys.sessionToken }
  const metadata: Record<string, string> = {
    '/latest/api/token': 'session',
    '/latest/meta-data/placement/region': 'us-west-2',
    '/latest/meta-data/iam/security-credentials/': 'LabRole',
    '/latest/meta-data/iam/security-credentials/LabRole': JSON.stringify(role),
  }

  const respond = async (request: IncomingMessage): Promise<string> => {
    const metadataValue = metadata[request.url ?? '']
    if (metadataValue !== undefined) return metadataValue

    const { authorization, ...headers } = request.headers
    const body = await text(request)
    t.strictSame(JSON.parse(body), { Name: '/bazaar/key', WithDecryption: true })
    t.equal(authorization, await signWithSdk(headers as Record<string, string>, body))

    return JSON.stringify({ Parameter: { Value: 'the key' } })
  }

  /** Returns the signature that the SDK computes for a request with these headers. */
  async function signWithSdk(headers: Record<string, string>, body: string): Promise<string | undefined> {
    const { config } = new SSMClient({ region: 'us-west-2', credentials: keys })
    const Signer = (await config.signer()).constructor as new (
      options: object,
    ) => {
      sign(request: object, options: { signingDate: Date }): Promise<{ headers: Record<string, string> }>
    }
    const signer = new Signer({
      ...config,
      credentials: keys,
      service: 'ssm',
      region: 'us-west-2',
      applyChecksum: false,
    })

    const signed = Object.entries(headers).filter(([name]) => /^(host|content-type|x-amz-.*)$/.test(name))
    const date = (headers['x-amz-date'] ?? '').replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:')
    const request = { method: 'POST', hostname: '', path: '/', query: {}, headers: Object.fromEntries(signed), body }
    return (await signer.sign(request, { signingDate: new Date(date) })).headers.authorization
  }

  const server = createServer(async (request, response) => response.end(await respond(request)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const variables = `metadata=${url} parameter_store=${url} download_timeout=120 max_attempts=1`
  const script = [
    'set -euo pipefail',
    variables,
    loadFunctions('retry', 'get_parameter'),
    'get_parameter /bazaar/key',
  ].join('\n')
  t.equal((await promisify(execFile)('bash', ['-c', script])).stdout, 'the key\n')
})

t.test("a file system that can't be resized is used as it is, and the reason is logged", async t => {
  const growWith = (status: number) => {
    const findmnt = 'findmnt() { echo /dev/xvdf; }'
    const resize2fs = `resize2fs() { echo "$1: failed" >&2; return ${status}; }`
    return runBash('data_dir=/data', findmnt, resize2fs, loadFunctions('grow_file_system'), 'grow_file_system')
  }

  t.match(growWith(1), { status: 0, stdout: "couldn't resize the file system: /dev/xvdf: failed\n" })
  t.match(growWith(0), { status: 0, stdout: /^$/ })
})

const missingDiskTools = ['mkfs.ext4', 'blkid', 'e2fsck'].filter(
  program => spawnSync(program, ['-V']).error !== undefined,
)
const skipDisks = missingDiskTools.length === 0 ? {} : { skip: `needs ${missingDiskTools.join(', ')}` }

t.test('only a blank disk is formatted, and a damaged one is left untouched', skipDisks, async t => {
  const disk = join(tempDir, 'disk')
  // A test can't have a block device, so a file takes its place.
  const dataDevice = loadFunctions('find_data_device', 'is_blank')
    .replace(/for device in .*; do/, `for device in ${disk}; do`)
    .replace('[[ -b', '[[ -e')
  const findDevice = (...stubs: string[]) =>
    runBash(
      'volume_label=bazaar-data blank_check_bytes=$((256 * 1024 * 1024))',
      dataDevice,
      ...stubs,
      'find_data_device',
    )

  const createBlankDisk = () => {
    rmSync(disk, { force: true })
    writeFileSync(disk, '')
    truncateSync(disk, 16 * 1024 * 1024)
  }

  const accepted = { status: 0, stdout: `${disk}\n`, stderr: /^$/ }
  const damaged = { status: 2, stdout: /^$/, stderr: /disk is neither blank .* not formatted.*e2fsck -fy \S+disk may/s }

  t.match(findDevice(), { status: 1, stdout: /^$/, stderr: /^$/ }, 'no disk yet')
  createBlankDisk()
  t.match(findDevice('python3() { return 1; }'), damaged, 'a disk that cannot be read')
  t.match(findDevice(), accepted, 'formatted')

  writeFileSync(disk, Buffer.concat([Buffer.alloc(1024 * 1024), randomBytes(15 * 1024 * 1024)]))
  t.match(findDevice(), accepted, 'zeros and pseudorandom bytes count as blank')
  const formatted = readFileSync(disk)
  t.match(findDevice('mkfs.ext4() { echo again >&2; }'), accepted, 'found again')

  const [superblock, magic] = [1024, 0x38]
  const flipped = Buffer.from(formatted)
  flipped.writeUInt8(flipped.readUInt8(superblock + magic) ^ 1, superblock + magic)
  writeFileSync(disk, flipped)
  t.match(findDevice(), damaged, 'one flipped bit')
  t.ok(readFileSync(disk).equals(flipped), 'and untouched')

  spawnSync('e2fsck', ['-fy', disk])
  t.match(findDevice(), accepted, 'repaired as the message advises')

  spawnSync('mkfs.ext4', ['-q', '-F', '-L', 'other', disk])
  t.match(findDevice(), { status: 1, stdout: /^$/, stderr: /^$/ }, 'a disk with a different label')
})

/** An instance whose disks survive reboots. Its mock services only report whether the log format is locked. */
class MockInstance {
  readonly #home = createTempDirectory()
  readonly formatLock = join(this.#home, 'data/keep-format')
  readonly deployment = join(this.#home, 'deployment')

  constructor() {
    mkdirSync(join(this.#home, 'data'))
  }

  /** Boots the commit. Returns whether the format was locked when the services started, and whether it still is. */
  boot(commit: string, { isHealthy = true, isSignalReceived = true } = {}): [boolean, boolean] {
    mkdirSync(join(this.#home, 'builds', commit), { recursive: true })
    const { stdout, stderr } = runBash(
      `install_dir=${this.#home} data_dir=${this.#home}/data log_file=${this.#home}/log`,
      `format_lock=${this.formatLock} deployment_file=${this.deployment}`,
      `build_dir=${this.#home}/builds/${commit} COMMIT=${commit} SIGNAL_URL=https://signal.example/${commit}`,
      'PORT=80 CACHE=10 REPLICAS=3 signal_timeout=1000',
      loadFunctions('services', 'release_format_lock', 'record_outcome', 'main'),
      'bazaar() { echo bazaar-order-1.service; }',
      'systemctl() { [[ $1 != restart ]] || { [[ -e $format_lock ]] && echo held || echo free; }; }',
      `run_steps() { services; ${isHealthy}; }`,
      `send_signal() { ${isSignalReceived}; }`,
      'release_volume() { :; }',
      'main || true',
    )

    assert.match(stdout, /^(held|free)\n$/, stderr)
    return [stdout === 'held\n', existsSync(this.formatLock)]
  }
}

t.test("the order log keeps its format until CloudFormation can't roll back anymore", async t => {
  const [firstCommit, secondCommit] = ['1'.repeat(40), '2'.repeat(40)]
  const instance = new MockInstance()
  t.strictSame(instance.boot(firstCommit, { isSignalReceived: false }), [true, true], 'the success signal was lost')
  t.strictSame(instance.boot(firstCommit), [true, false], 'the success signal arrived')
  t.strictSame(instance.boot(firstCommit), [false, false], 'a plain reboot')
  t.strictSame(instance.boot(secondCommit, { isHealthy: false }), [true, true], 'a failure')
  t.strictSame(instance.boot(secondCommit), [true, true], 'a success after a failure that was already reported')
  t.strictSame(instance.boot(firstCommit, { isSignalReceived: false }), [true, false], 'a rollback')

  const slow = new MockInstance()
  slow.boot(firstCommit, { isSignalReceived: false })
  utimesSync(slow.deployment, new Date(), new Date(Date.now() - 1_001_000))
  t.strictSame(slow.boot(firstCommit), [true, true], 'a success that came too late')

  const manuallyLocked = new MockInstance()
  writeFileSync(manuallyLocked.formatLock, '')
  t.strictSame(manuallyLocked.boot(firstCommit), [true, true], 'a person created the lock')
  t.strictSame(manuallyLocked.boot(firstCommit), [true, true])
})

t.test('a failed first deployment unmounts its volume, but a later one keeps the shop running', async t => {
  const home = createTempDirectory()
  const stubs = ['systemctl() { echo "$1"; }', 'umount() { echo umount "$1"; }', 'mountpoint() { :; }']
  const releaseVolume = () =>
    runBash(`install_dir=${home} data_dir=/data`, ...stubs, loadFunctions('release_volume'), 'release_volume').stdout
  mkdirSync(join(home, 'builds/one'), { recursive: true })
  t.equal(releaseVolume(), 'stop\numount /data\n')

  writeFileSync(join(home, 'builds/one/.succeeded'), '')
  t.equal(releaseVolume(), '')
})

/** Returns the directory of the pnpm that `bazaar install` has downloaded. */
function findPnpm(): string {
  const { packageManager } = JSON.parse(readFileSync(join(repositoryRoot, 'package.json'), 'utf8'))
  const args = ['--yes', '--prefer-offline', '--package', packageManager.split('+')[0], '--call', 'command -v pnpm']
  return join(realpathSync(execFileSync('npx', args, { cwd: tempDir, encoding: 'utf8' }).trim()), '../..')
}

t.test('the current and the previous build keep their tools and packages, and all others are deleted', async t => {
  const home = createTempDirectory()
  const pnpm = findPnpm()
  const variables = [
    `install_dir=${home}/opt build_dir=${home}/opt/builds/now builds_to_keep=2 prune_timeout=120`,
    `node=${process.execPath}`,
    `export npm_config_store_dir=${home}/store npm_config_cache_dir=${home}/cache npm_config_update_notifier=false`,
    // As on ext4, which can't clone files.
    'export npm_config_package_import_method=hardlink',
  ].join('\n')

  // The current build is the oldest directory, as after a rollback.
  for (const [index, name] of ['now', 'oldest', 'before'].entries()) {
    const [build, node] = [join(home, 'opt/builds', name), join(home, `opt/node-${index}`)]
    const source = join(home, 'sources', name, 'package')
    for (const path of [build, node, source]) mkdirSync(path, { recursive: true })
    writeFileSync(join(source, 'package.json'), JSON.stringify({ name: 'thing', version: `${index}.0.0` }))
    writeFileSync(join(source, 'code'), `code of ${name}\n`)
    execFileSync('tar', ['-czf', join(build, `${name}.tgz`), '-C', join(source, '..'), 'package'])
    writeFileSync(join(build, 'package.json'), JSON.stringify({ dependencies: { thing: `file:${name}.tgz` } }))
    symlinkSync(node, join(build, '.node'))
    symlinkSync(pnpm, join(build, '.pnpm'))

    const installed = runBash(variables, `cd ${build}`, '"$node" .pnpm/bin/pnpm.cjs install --offline')
    t.equal(installed.status, 0, installed.stdout)
    utimesSync(build, index + 1, index + 1)
  }

  const listCode = (directory: string) => runBash(`grep -rh '^code of' ${home}/${directory} | sort`).stdout
  const tidy = (...overrides: string[]) => runBash(variables, ...overrides, `cd ${home}`, loadFunctions('tidy'), 'tidy')
  t.match(listCode('store'), 'code of oldest')
  t.equal(tidy().status, 0)

  t.same(readdirSync(join(home, 'opt/builds')).sort(), ['before', 'now'])
  t.same(readdirSync(join(home, 'opt')).sort(), ['builds', 'node-0', 'node-2'])
  t.equal(listCode('store'), 'code of before\ncode of now\n')
  t.equal(listCode('opt/builds'), 'code of before\ncode of now\n')

  t.match(tidy('node=false'), { status: 0, stdout: "couldn't prune packages" }, 'a failure causes no rollback')
})

t.test('each compressed program names the file that it comes from', async t => {
  const programs = [
    ...renderPythonPrograms()
      .join('\n')
      .matchAll(/^(.*)\n.*b64decode\("(.*)"\)/gm),
  ]
  t.equal(programs.length, 3)

  for (const [, comment = '', packed = ''] of programs) {
    const source = readFileSync(join(repositoryRoot, comment.replace('# Source: ', '')), 'utf8')
    t.equal(inflateSync(Buffer.from(packed, 'base64')).toString(), minifyPython(source), comment)
  }
})

t.test('a failure is reported with its step and the end of the log', async t => {
  const log = join(tempDir, 'log')
  writeFileSync(log, 'bazaar: step code\nbazaar: step build\nout of memory\n')
  const variables = `log_file=${log} COMMIT=abc SIGNAL_URL=signal max_reason_bytes=14`
  const captureSignal = (status: number) => {
    const { stdout } = runBash(variables, 'curl() { cat; }', loadFunctions('send_signal'), `send_signal ${status}`)
    return JSON.parse(stdout.split('\n')[1] ?? '')
  }

  t.match(captureSignal(0), { Status: 'SUCCESS', Reason: 'commit abc is taking orders', UniqueId: /./ })
  t.match(captureSignal(1), { Status: 'FAILURE', Reason: /^step build failed: out of memory\s*$/ })
})

t.test("the first failing step is reported, and a shutdown partway through doesn't count as success", async t => {
  const log = join(tempDir, 'log')
  const stubs = ['send_signal() { echo "reported $1"; }', 'record_outcome() { :; }', 'release_volume() { :; }']
  const variables = `install_dir=${tempDir} deployment_file=${tempDir}/deployment SIGNAL_URL=signal log_file=${log}`
  const mainWith = (...steps: string[]) =>
    runBash(variables, ...stubs, `run_steps() { ${steps.join('; ')}; }`, loadFunctions('main'), 'main')
  t.match(mainWith('echo sold'), { status: 0, stdout: 'sold\nreported 0\n' })
  t.match(mainWith('false', 'echo on'), { status: 1, stdout: /^reported 1\n$/ })
  t.match(mainWith('kill -TERM $$', 'echo on'), { signal: 'SIGTERM', stdout: /^(on\n)?$/ })
})
