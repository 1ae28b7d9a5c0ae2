import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { SSMClient } from '@aws-sdk/client-ssm'
import t from 'tap'
import { repositoryRoot } from './mock-aws.ts'

const folder = mkdtempSync(join(tmpdir(), 'bazaar-machine-'))
t.teardown(() => rmSync(folder, { recursive: true }))

/** Functions of the script that the machine runs. */
function functionsOf(...names: string[]): string {
  const script = readFileSync(join(repositoryRoot, 'infra/lib/user-data.sh'), 'utf8')
  return names.map(name => new RegExp(`^${name}\\(\\) {$[\\s\\S]*?^}$`, 'm').exec(script)?.[0]).join('\n')
}

function run(...script: string[]) {
  return spawnSync('bash', ['-c', ['set -euo pipefail', ...script].join('\n')], { encoding: 'utf8' })
}

t.test('no function of the script declares a name that is read-only in all of it', async t => {
  const script = readFileSync(join(repositoryRoot, 'infra/lib/user-data.sh'), 'utf8')

  const namesAfter = (word: string) =>
    Array.from(script.matchAll(new RegExp(`^ *${word} (.+)$`, 'gm')), ([, rest = '']) => rest)
      .flatMap(rest => rest.replaceAll(/\$?\(.*\)|'[^']*'/g, '').split(' '))
      .map(declared => declared.replace(/=.*/, ''))

  const fixed = new Set(namesAfter('readonly'))
  t.ok(fixed.has('deployment') && namesAfter('local').includes('device'), 'both are found')
  t.same(
    namesAfter('local').filter(name => fixed.has(name)),
    [],
  )
})

t.test('a package with another digest than the commit names is not unpacked', async t => {
  const home = mkdtempSync(join(folder, 'home-'))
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

  const variables = `home=${home} build=${home} REGISTRY=file://${home}/registry download_limit=10 attempts_max=1`
  const functions = functionsOf('locked', 'patiently', 'package')
  const bash = (command: string) => run(variables, functions, command)
  t.equal(bash('locked thing').stdout, `1.0.0 ${digest.digest('hex')}\n`)

  const tampered = bash(`package thing 1.0.0 ${'0'.repeat(128)}`)
  t.match(tampered, { status: 1, stdout: /FAILED/ })
  t.notOk(existsSync(join(home, 'thing-1.0.0')))
  t.equal(bash('package thing $(locked thing)').status, 0)
  t.equal(readFileSync(join(home, '.thing/file'), 'utf8'), 'content')
})

t.test('the machine asks for a parameter as the SDK of AWS would', async t => {
  const keys = { accessKeyId: 'AKIDEXAMPLE', secretAccessKey: 'secret/+', sessionToken: 'to/ken==' }
  const role = { AccessKeyId: keys.accessKeyId, SecretAccessKey: keys.secretAccessKey, Token: keys.sessionToken }
  const metadata: Record<string, string> = {
    '/latest/api/token': 'session',
    '/latest/meta-data/placement/region': 'us-west-2',
    '/latest/meta-data/iam/security-credentials/': 'LabRole',
    '/latest/meta-data/iam/security-credentials/LabRole': JSON.stringify(role),
  }

  const answer = async (request: IncomingMessage): Promise<string> => {
    const known = metadata[request.url ?? '']
    if (known !== undefined) return known

    const { authorization, ...headers } = request.headers
    const body = await text(request)
    t.strictSame(JSON.parse(body), { Name: '/bazaar/key', WithDecryption: true })
    t.equal(authorization, await authorizationOf(headers as Record<string, string>, body))

    return JSON.stringify({ Parameter: { Value: 'the key' } })
  }

  /** As the SDK signs a request with these headers, as far as they are signed. */
  async function authorizationOf(headers: Record<string, string>, body: string): Promise<string | undefined> {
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

  const server = createServer(async (request, response) => response.end(await answer(request)))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const variables = `metadata=${url} parameter_store=${url} download_limit=10 attempts_max=1`
  const script = ['set -euo pipefail', variables, functionsOf('patiently', 'parameter'), 'parameter /bazaar/key'].join(
    '\n',
  )
  t.equal((await promisify(execFile)('bash', ['-c', script])).stdout, 'the key\n')
})

t.test('a volume that cannot be enlarged is used as it is, and the reason is told', async t => {
  const growWith = (status: number) => {
    const findmnt = 'findmnt() { echo /dev/xvdf; }'
    const resize2fs = `resize2fs() { echo "$1: said" >&2; return ${status}; }`
    return run('data=/data', findmnt, resize2fs, functionsOf('grow'), 'grow')
  }

  t.match(growWith(1), { status: 0, stdout: 'the volume was not enlarged: /dev/xvdf: said\n' })
  t.match(growWith(0), { status: 0, stdout: /^$/ })
})

const diskTools = ['mkfs.ext4', 'blkid', 'e2fsck'].filter(program => spawnSync(program, ['-V']).error !== undefined)
const skipDisks = diskTools.length === 0 ? {} : { skip: `needs ${diskTools.join(', ')}` }

t.test('a disk is formatted only if it is blank, and a damaged one is left to a person', skipDisks, async t => {
  const disk = join(folder, 'disk')
  // There is no block device that a test may have.
  const dataDevice = functionsOf('data_device', 'is_blank')
    .replace(/for device in .*; do/, `for device in ${disk}; do`)
    .replace('[[ -b', '[[ -e')
  const find = (...before: string[]) =>
    run('label=bazaar-data blank_bytes=$((256 * 1024 * 1024))', dataDevice, ...before, 'data_device')

  const blank = () => {
    rmSync(disk, { force: true })
    writeFileSync(disk, '')
    truncateSync(disk, 16 * 1024 * 1024)
  }

  const ours = { status: 0, stdout: `${disk}\n`, stderr: /^$/ }
  const damaged = { status: 2, stdout: /^$/, stderr: /disk is neither blank .* not formatted.*e2fsck -fy \S+disk may/s }

  t.match(find(), { status: 1, stdout: /^$/, stderr: /^$/ }, 'no disk yet')
  blank()
  t.match(find('python3() { return 1; }'), damaged, 'a disk that cannot be read')
  t.match(find(), ours, 'formatted')

  writeFileSync(disk, Buffer.concat([Buffer.alloc(1024 * 1024), randomBytes(15 * 1024 * 1024)]))
  t.match(find(), ours, 'zeros and pseudorandom bytes are blank to AWS')
  const formatted = readFileSync(disk)
  t.match(find('mkfs.ext4() { echo again >&2; }'), ours, 'found again')

  const [superblock, magic] = [1024, 0x38]
  const flipped = Buffer.from(formatted)
  flipped.writeUInt8(flipped.readUInt8(superblock + magic) ^ 1, superblock + magic)
  writeFileSync(disk, flipped)
  t.match(find(), damaged, 'one flipped bit')
  t.ok(readFileSync(disk).equals(flipped), 'and untouched')

  spawnSync('e2fsck', ['-fy', disk])
  t.match(find(), ours, 'mended as it was told')

  spawnSync('mkfs.ext4', ['-q', '-F', '-L', 'other', disk])
  t.match(find(), { status: 1, stdout: /^$/, stderr: /^$/ }, "another one's")
})

/** A machine's root disk and data volume, which outlive its boots, with services that only tell whether the log is held. */
class FormatMachine {
  readonly #home = mkdtempSync(join(folder, 'home-'))
  readonly hold = join(this.#home, 'data/keep-format')
  readonly deployment = join(this.#home, 'deployment')

  constructor() {
    mkdirSync(join(this.#home, 'data'))
  }

  /** Boots the commit; gives whether the format was held when its services started, and whether it still is. */
  boot(commit: string, { sells = true, heard = true } = {}): [boolean, boolean] {
    mkdirSync(join(this.#home, 'builds', commit), { recursive: true })
    const { stdout, stderr } = run(
      `home=${this.#home} data=${this.#home}/data hold=${this.hold} deployment=${this.deployment} log=${this.#home}/log`,
      `build=${this.#home}/builds/${commit} COMMIT=${commit} SIGNAL_URL=https://signal.example/${commit}`,
      'PORT=80 CACHE=10 REPLICAS=3 signal_limit=1000',
      functionsOf('services', 'release', 'conclude', 'main'),
      'bazaar() { echo bazaar-order-1.service; }',
      'systemctl() { [[ $1 != restart ]] || { [[ -e $hold ]] && echo held || echo free; }; }',
      `all_steps() { services; ${sells}; }`,
      `report() { ${heard}; }`,
      'let_go() { :; }',
      'main || true',
    )

    assert.match(stdout, /^(held|free)\n$/, stderr)
    return [stdout === 'held\n', existsSync(this.hold)]
  }
}

t.test('the log keeps its format until CloudFormation knows that the commit stays', async t => {
  const [one, two] = ['1'.repeat(40), '2'.repeat(40)]
  const machine = new FormatMachine()
  t.strictSame(machine.boot(one, { heard: false }), [true, true], 'nobody heard of the success')
  t.strictSame(machine.boot(one), [true, false], 'somebody did')
  t.strictSame(machine.boot(one), [false, false], 'a mere boot')
  t.strictSame(machine.boot(two, { sells: false }), [true, true], 'a failure')
  t.strictSame(machine.boot(two), [true, true], 'a success after a failure, which was heard first')
  t.strictSame(machine.boot(one, { heard: false }), [true, false], 'back to the commit before')

  const slow = new FormatMachine()
  slow.boot(one, { heard: false })
  utimesSync(slow.deployment, new Date(), new Date(Date.now() - 1_001_000))
  t.strictSame(slow.boot(one), [true, true], 'a success that came too late')

  const held = new FormatMachine()
  writeFileSync(held.hold, '')
  t.strictSame(held.boot(one), [true, true], 'somebody else holds it')
  t.strictSame(held.boot(one), [true, true])
})

t.test('a first deployment that fails lets go of its volume, and a later one sells on', async t => {
  const home = mkdtempSync(join(folder, 'home-'))
  const stubs = ['systemctl() { echo "$1"; }', 'umount() { echo umount "$1"; }', 'mountpoint() { :; }']
  const letGo = () => run(`home=${home} data=/data`, ...stubs, functionsOf('let_go'), 'let_go').stdout
  mkdirSync(join(home, 'builds/one'), { recursive: true })
  t.equal(letGo(), 'stop\numount /data\n')

  writeFileSync(join(home, 'builds/one/.succeeded'), '')
  t.equal(letGo(), '')
})

t.test('this build and the one before it stay, whatever their order was, and older ones go', async t => {
  const home = mkdtempSync(join(folder, 'home-'))
  const builds = { now: 'node-2', oldest: 'node-1', before: 'node-2' }
  for (const [at, [name, node]] of Object.entries(builds).entries()) {
    const build = join(home, 'builds', name)
    for (const path of [build, join(home, node)]) mkdirSync(path, { recursive: true })
    symlinkSync(join(home, node), join(build, '.node'))
    utimesSync(build, at + 1, at + 1)
  }

  t.equal(run(`home=${home} build=${home}/builds/now builds_kept=2`, functionsOf('tidy'), 'tidy').status, 0)
  t.same(readdirSync(join(home, 'builds')).sort(), ['before', 'now'])
  t.same(readdirSync(home).sort(), ['builds', 'node-2'], 'and what of the toolchain nobody uses any more')
})

t.test('what failed is told, with the step and the end of what it said', async t => {
  const log = join(folder, 'log')
  writeFileSync(log, 'bazaar: step code\nbazaar: step build\nout of memory\n')
  const variables = `log=${log} COMMIT=abc SIGNAL_URL=signal reason_bytes=14`
  const reportOf = (status: number) =>
    JSON.parse(run(variables, 'curl() { cat; }', functionsOf('report'), `report ${status}`).stdout.split('\n')[1] ?? '')
  t.match(reportOf(0), { Status: 'SUCCESS', Reason: 'commit abc sells', UniqueId: /./ })
  t.match(reportOf(1), { Status: 'FAILURE', Reason: /^step build failed: out of memory\s*$/ })
})

t.test('the first step that fails is reported, and a shutdown in the middle is not taken for success', async t => {
  const log = join(folder, 'log')
  const stubs = ['report() { echo "reported $1"; }', 'conclude() { :; }', 'let_go() { :; }']
  const variables = `home=${folder} deployment=${folder}/deployment SIGNAL_URL=signal log=${log}`
  const mainWith = (...steps: string[]) =>
    run(variables, ...stubs, `all_steps() { ${steps.join('; ')}; }`, functionsOf('main'), 'main')
  t.match(mainWith('echo sold'), { status: 0, stdout: 'sold\nreported 0\n' })
  t.match(mainWith('false', 'echo on'), { status: 1, stdout: /^reported 1\n$/ })
  t.match(mainWith('kill -TERM $$', 'echo on'), { signal: 'SIGTERM', stdout: /^(on\n)?$/ })
})
