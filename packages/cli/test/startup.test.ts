import { mkdirSync, statSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { type ProcessStatus, replicaLogPath } from '@bazaar/cluster'
import { ownerTokenName, shopSettings } from '@bazaar/contract'
import { readTokens } from '@bazaar/data-directory'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { parseDeployOptions } from '../src/commands/deploy-options.ts'
import { tokenCommand } from '../src/commands/token.ts'
import { buildSignInLink, type ShopLocation } from '../src/sign-in/link-text.ts'
import { checkBackupOption } from '../src/startup/backup-option.ts'
import { checkEnvironmentVariables } from '../src/startup/environment.ts'
import { describeWait } from '../src/startup/progress.ts'
import {
  booleanOption,
  formatErrorForTerminal,
  parseArguments,
  parseSettingOptions,
  runCommand,
} from '../src/terminal/command.ts'
import { truncateToWidth } from '../src/terminal/format.ts'
import {
  dataOption,
  parseChoiceOption,
  parseDurationOption,
  parseIntegerOption,
  parseListOption,
  parseNumberOption,
  rejectConflictingOptions,
  resolveDataDirectory,
  resolveOutputPath,
  validateReplicaCount,
  writeOutput,
} from '../src/terminal/options.ts'

const url = 'http://127.0.0.1:8080'
const networkUrl = 'http://192.168.1.5:8080'
const publicUrl = 'https://shop.example/north'

t.test('a sign-in link uses the URL that a browser can reach, and warns about plain HTTP', async t => {
  const cases: [name: string, location: Partial<ShopLocation>, base: string, notes: RegExp][] = [
    ['on this computer', {}, url, /^$/],
    ['over SSH', { isOverSsh: true }, url, /^Only this server .* ssh -L 8080:127\.0\.0\.1:8080 SERVER$/],
    ['on all interfaces', { networkUrl }, networkUrl, /^Warning: .* plain HTTP/],
    ['in a container', { networkUrl, isInContainer: true }, url, /BAZAAR_PUBLIC_URL\.\nWarning: /],
    ['with a public URL', { networkUrl, publicUrl, isInContainer: true, isOverSsh: true }, publicUrl, /^$/],
    ['with a public HTTP URL', { publicUrl: 'http://127.shop.example' }, 'http://127.shop.example', /^Warning: /],
    ['with a certificate', { networkUrl, certificateUrl: 'https://shop.example' }, 'https://shop.example', /^$/],
  ]

  for (const [name, location, base, notes] of cases) {
    const link = buildSignInLink('abc', { url, ...location })
    t.equal(link.url, `${base}/shop#code=abc`, name)
    t.match(link.notes.join('\n'), notes, name)
  }
})

t.test('startup progress names what the shop is waiting for', async t => {
  const data = createTempDirectory()

  const positions = { term: 1, lastIndex: 5, commitIndex: 5, appliedIndex: 5 }
  const follower = { name: 'order-1', pid: 2, state: 'up', role: 'follower', leader: null, ...positions } as const
  const describe = (changes: Partial<ProcessStatus>, leader: string | null = null) =>
    describeWait({ url, data, pid: 1, leader, processes: [{ ...follower, rssMiB: 1, trouble: null, ...changes }] })

  t.equal(describe({ state: 'starting' }), 'waiting for order-1 to start')
  t.match(describe({ state: 'down' }), /order-1, which has exited; .* logs order-1 --data /)
  t.equal(describe({ trouble: 'its disk is full' }), 'waiting for order-1: its disk is full')
  t.equal(describe({}), 'waiting for the order replicas to elect a leader')
  t.equal(describe({ role: 'leader' }, 'order-1'), null)

  const logPath = replicaLogPath(data, 'order-1')
  mkdirSync(dirname(logPath))
  writeFileSync(logPath, '')
  truncateSync(logPath, 40_000_000)
  t.equal(describe({ state: 'starting' }), 'waiting for order-1 to read the order log (40 MB)')
})

/** Returns what `parse` returns, or the message of its usage error. */
function attempt(parse: () => unknown): unknown {
  try {
    return parse()
  } catch (error) {
    if ((error as Error).name !== 'CommandLineError') throw error
    return (error as Error).message
  }
}

t.test('an option beats its variable, which beats the default, and nothing is silently ignored', async t => {
  const definitions = {
    name: { type: 'positional', description: 'who' },
    dryRun: booleanOption(''),
    ...dataOption,
  } as const
  const parse = (...argv: string[]) => attempt(() => parseArguments(definitions, argv))

  t.intercept(process, 'env', { value: { BAZAAR_DATA: '' } })
  t.strictSame(parse('a'), { name: 'a', dryRun: false, data: './data' })
  process.env.BAZAAR_DATA = 'variable'
  t.strictSame(parse('--dry-run', 'a'), { name: 'a', dryRun: true, data: 'variable' })
  t.hasStrict(parse('a', '--data', 'option', '--no-dry-run'), { dryRun: false, data: 'option' })

  t.match(parse(), 'NAME is required')
  t.equal(parse('a', 'b'), 'unexpected argument "b"')
  t.match(parse('a', '--dry'), 'did you mean --dry-run?')
  t.equal(parse('a', '--data=b', '--data=c'), '--data can only be specified once')
  t.match(parse('a', '--data', '--dry-run'), '--data needs a value')
  t.throws(
    () => parseArguments({ to: { type: 'string', required: true, valueHint: '', description: '' } }, []),
    /--to is required/,
  )
})

t.test('an error shows neither a password nor a control character', async t => {
  const choose = () => parseChoiceOption('to', 'postgres://u:hunter2@db/shop', ['a'])
  const split = () => parseArguments({}, ['postgres://u:hunter2', 'more@db/shop'])
  for (const parse of [choose, split]) t.match(attempt(parse), /^(?!.*hunter2).*db\/shop/)
  t.equal(formatErrorForTerminal(new Error('a\x1b[2J\r\nb')), 'a\\x1b[2J\\x0d\nb')
})

t.test('numbers, lists, and durations must be within their limits', async t => {
  const listValid = (texts: string[], parse: (text: string) => unknown) =>
    texts.map(text => attempt(() => parse(text))).filter(result => typeof result !== 'string')
  const numbers = ['', ' ', 'x', '2x', '-1', '0', '1.5', '3', '4']

  t.strictSame(
    listValid(numbers, text => parseIntegerOption('n', text, 0, 3)),
    [0, 3],
  )
  t.strictSame(
    listValid(numbers, text => parseNumberOption('n', text, 0, 3)),
    [0, 1.5, 3],
  )
  t.strictSame(
    listValid(['a, b', 'a,b,c'], text => parseListOption('n', text, 2, String)),
    [['a', 'b']],
  )
  t.strictSame(
    listValid(['off', '5', '500ms', '1.5s', '2m', '121s'], text => parseDurationOption('n', text, 120_000)),
    [0, 500, 1500, 120_000],
  )
  t.throws(() => parseChoiceOption('n', 'ord', ['orders']), /must be one of orders/)
})

t.test("the shop's settings are normalized, and a wrong value names its option", async t => {
  const parse = (name: string, input: string) => parseSettingOptions(shopSettings, { [name]: input })[name]
  const cases: [name: string, valid: string, parsed: unknown, invalid: string[]][] = [
    ['replicas', '5', 5, ['0', '2', '1.5', 'off', '101']],
    ['port', '65535', 65_535, ['65536', '-1', ' ']],
    ['stock', 'off', 0, ['', '-1']],
    ['orders', 'token', 'token', ['', 'tok']],
    ['currency', 'eur', 'EUR', ['EURO']],
    ['restock', '24h', 86_400_000, ['25h', '0s', '10']],
    ['products', 'list.csv', resolve('list.csv'), ['']],
    ['cors', 'HTTPS://A.example:443/, *', ['https://a.example', '*'], ['https://a.example/x', 'a.example', '*,x']],
    ['trustProxy', '10.0.0.0/32, ::1/128', ['10.0.0.0/32', '::1/128'], ['0.0.0.0/0', '10.0.0.0/33', '::1/1/1']],
    ['machines', 'a=[fd00::1]:7000', ['a=[fd00::1]:7000'], ['a=b', 'a=b:0', 'b:7000']],
  ]

  for (const [name, valid, parsed, invalid] of cases) {
    const isAccepted = (input: string) => !/^--[a-z-]+ must /.test(String(attempt(() => parse(name, input))))
    t.strictSame([parse(name, valid), invalid.filter(isAccepted)], [parsed, []], name)
  }

  for (const name of ['database', 'publicUrl']) {
    t.match(
      attempt(() => parse(name, 'https://u:hunter2@a.example')),
      /^--(?!.*hunter2)/,
    )
  }
})

t.test("the shop's numeric settings accept both ends of their range, and nothing beyond", async t => {
  for (const [name, min, max] of [
    ['stock', 0, 1_000_000],
    ['cache', 0, 1_000_000],
    ['rateLimit', 0, 1_000_000],
    ['replicas', 1, 9],
  ] as const) {
    const parse = (value: number) => shopSettings[name].parse(String(value))
    t.strictSame([min, max].map(parse), [min, max], name)
    for (const value of [min - 1, max + 1]) t.throws(() => parse(value), /must be/, `${name} ${value}`)
  }
})

t.test('options conflict only if both are set', async t => {
  const check = (dryRun: boolean, to?: string | boolean) =>
    attempt(() => rejectConflictingOptions('dryRun', ['to'], { dryRun, to }))
  t.strictSame(
    [check(true, ''), check(true), check(true, false), check(false, 'a')],
    ['--dry-run cannot be used with --to', undefined, undefined, undefined],
  )
})

t.test('paths are checked before any work, and a private file is private', async t => {
  const directory = createTempDirectory()
  t.throws(() => resolveDataDirectory(''), /--data must be a directory/)
  t.strictSame(
    [undefined, '-', 'out.csv'].map(file => resolveOutputPath('out', file)),
    [null, '-', resolve('out.csv')],
  )
  for (const file of ['', directory, `${directory}/missing/`, `${directory}/missing/out.csv`]) {
    t.throws(() => resolveOutputPath('out', file), /--out cannot be written/, file)
  }

  writeOutput(`${directory}/private`, 'secret', 0o600)
  t.equal(statSync(`${directory}/private`).mode & 0o777, 0o600)
  t.throws(() => writeOutput(directory, ''), /cannot be written/)
})

t.test('a shop keeps its number of replicas', async t => {
  const data = createTempDirectory()
  validateReplicaCount(5, data)
  for (const name of ['order-1', 'order-2', 'order-3']) {
    mkdirSync(dirname(replicaLogPath(data, name)))
    writeFileSync(`${dirname(replicaLogPath(data, name))}/state.json`, '{}')
  }

  validateReplicaCount(3, data)
  for (const count of [1, 5]) t.throws(() => validateReplicaCount(count, data), /--replicas must be 3/)
})

t.test("backups can't go into the data directory, even through a link", async t => {
  const root = createTempDirectory()
  const data = `${root}/data`
  mkdirSync(data)
  symlinkSync(data, `${root}/link`)
  writeFileSync(`${root}/file`, '')

  for (const path of [data, `${data}/..backups`, `${root}/link/new/backups`]) {
    await t.rejects(checkBackupOption(path, data), /must be outside the data directory/)
  }
  await t.rejects(checkBackupOption(`${root}/file/backups`, data), /--backup-to can't be used/)
  mkdirSync(`${data}-backups`)
  await t.resolves(checkBackupOption(`${data}-backups`, data))
})

t.test('a misspelled variable stops the start, and an unrelated one only warns', async t => {
  const warnings = t.capture(console, 'error')
  for (const name of ['BAZAAR_ORDER', 'BAZAAR_ODRERZ', 'BAZAAR_DAAT', 'BAZAAR_DATAS']) {
    t.throws(() => checkEnvironmentVariables([name]), /did you mean BAZAAR_(ORDERS|DATA)\?/, name)
  }

  checkEnvironmentVariables([
    'PATH',
    'BAZAAR_ORDERS',
    'BAZAAR_DATA',
    'BAZAAR_TOKEN',
    'BAZAAR_PORT_80_TCP',
    'BAZAAR_HOME',
  ])
  t.strictSame(warnings.args(), [['bazaar: ignoring unknown variables: BAZAAR_HOME']])
})

t.test('deploy deletes data or skips its prompt only on request, and the last value of an option wins', async t => {
  t.hasStrict(parseDeployOptions(['destroy']), { command: 'destroy', withData: false, yes: false })
  t.hasStrict(parseDeployOptions(['destroy', '--with-data']), { withData: true, yes: false })
  t.hasStrict(parseDeployOptions(['--stack=a', '--stack=b', '--domain=']), {
    command: 'deploy',
    context: { stack: 'b', domain: '' },
  })
  t.strictSame(parseDeployOptions(['restore', 'snap-1']).commandArgs, ['snap-1'])
  t.strictSame(parseDeployOptions(['bench', '--clients', '2']).commandArgs, ['--clients', '2'])
  t.throws(() => parseDeployOptions(['destroy', 'Staging']), /unexpected argument/)
  t.throws(() => parseDeployOptions(['constructor']), /unknown command/)
})

t.test('a token gets the permissions and the grace period of its options, and --help changes nothing', async t => {
  const data = createTempDirectory()
  t.capture(process, 'chdir')
  t.capture(console, 'log')
  t.intercept(Date, 'now', { value: () => 0 })
  t.intercept(process, 'env', { value: {} })
  const run = (line: string) => runCommand(tokenCommand, [...line.split(' '), '--data', data])

  await run('add till --may orders,read')
  await run('renew till --keep-old 1500ms')
  await run('remove till --help')
  t.hasStrict(await readTokens(data), [{ name: 'till', may: ['orders', 'read'], old: { until: 2000 } }])
  await run('renew till')
  t.equal((await readTokens(data))[0].old, undefined)

  const misuses = ['add a', 'add a --may owner', 'renew till --may stock', 'remove till --keep-old 1s', 'delete till']
  for (const line of [...misuses, `renew ${ownerTokenName} --keep-old 1s`]) {
    await t.rejects(run(line), { name: 'CommandLineError' }, line)
  }
  process.env.ADMIN_TOKEN = 'chosen'
  await t.rejects(run(`renew ${ownerTokenName}`), /comes from ADMIN_TOKEN/)

  await run('remove till')
  t.strictSame(await readTokens(data), [])
})

t.test('text is truncated by the columns that it takes on a terminal, not by its length', async t => {
  const accented = 'e\u0301'.repeat(4)
  const texts = ['abcd', 'abcde', '新茶', '新しい', 'a新しい', '🦊🦊🦊', accented]
  t.strictSame(
    texts.map(text => truncateToWidth(text, 4)),
    ['abcd', 'abc…', '新茶', '新…', 'a新…', '🦊…', accented],
  )
})
