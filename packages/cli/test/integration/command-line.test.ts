import { spawnSync } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { rootCertificates } from 'node:tls'
import { fileURLToPath } from 'node:url'
import { buildTopology, defaultSettings, getOrCreateAdminToken, type SupervisorNotice } from '@bazaar/cluster'
import { shopSettings, splitPostgresUrl, toFlagName } from '@bazaar/contract'
import { exportPaymentsCsv } from '@bazaar/products'
import t, { type Test } from 'tap'
import { deployCheckCommand } from '../../src/commands/deploy.ts'
import { formatOrdersCsv } from '../../src/commands/orders.ts'
import { formatSupervisorStatus } from '../../src/commands/status.ts'
import { tokenCommand } from '../../src/commands/token.ts'
import { checkEnvironmentVariables, resolveUpOptions, validateTlsOptions } from '../../src/commands/up.ts'
import { columnOption, parseColumnOptions, readProductFile } from '../../src/products/product-file.ts'
import { createEventFormatter } from '../../src/startup/banner.ts'
import { deployUnitsCommand, renderUnitFiles } from '../../src/systemd/units.ts'
import {
  createProgressBar,
  createTerminalProgressBar,
  defineCommand,
  formatCommandHelp,
  formatMarkdownTable,
  formatProgressLine,
  formatTextTable,
  parseArguments,
  parseDurationOption,
  parseSettingOptions,
  runCommand,
  writeOutput,
} from '../../src/terminal/index.ts'
import { runTestFile } from '../../src/testing/run-test-file.ts'

const command = defineCommand({
  meta: { name: 'kill', description: 'Kills a process.' },
  args: {
    name: { type: 'positional', description: 'which one' },
    data: { type: 'string', default: './data', valueHint: 'FOLDER', description: 'where the data is' },
    port: { type: 'string', valueHint: 'N', description: 'which port' },
    hold: { type: 'boolean', default: false, description: 'keep it down' },
  },
  run() {},
})

t.test('a command takes what it knows and nothing else', async t => {
  const read = (...words: string[]) => parseArguments(command.args, words)
  t.same(read('order-1'), { name: 'order-1', data: './data', hold: false })
  t.same(read('order-1', '--data', 'x', '--hold'), { name: 'order-1', data: 'x', hold: true })
  t.same(read('--data=-x', 'order-1', '--no-hold', '--port', '5'), {
    name: 'order-1',
    data: '-x',
    hold: false,
    port: '5',
  })
  t.throws(() => parseArguments(deployCheckCommand.args, []), {
    name: 'CommandLineError',
    message: '--url is missing: where the shop is',
  })

  const refusals: [string[], RegExp][] = [
    [['order-1', '--date', 'x'], /Unknown option '--date'; it takes --data, --port, --hold/],
    [['order-1', '-d'], /Unknown option '-d'/],
    [['order-1', '--data'], /argument missing/],
    [['order-1', '--data', '-x'], /--data takes a value; one that begins with - is written --data=VALUE/],
    [['order-1', '--data', 'a', '--data=b'], /--data is given twice/],
    [['order-1', '--hold=3'], /does not take an argument/],
    [['order-1', 'order-2'], /unexpected argument "order-2"/],
    [[], /NAME is missing: which one/],
  ]

  for (const [words, message] of refusals) {
    t.throws(() => read(...words), { name: 'CommandLineError', message }, words.join(' '))
  }
})

t.test('help shows every word and option with its default, on a terminal of 80 columns', async t => {
  t.equal(
    formatCommandHelp(command),
    `Kills a process.

Usage: bazaar kill NAME [OPTIONS]

  NAME           which one
  --data FOLDER  where the data is (./data)
  --port N       which port
  --hold         keep it down`,
  )

  const description = 'so much is to be said of it that the line goes on and on'
  const args = { 'a-long-option': { type: 'string', valueHint: 'N', description, default: '1' } } as const
  t.equal(
    formatCommandHelp({ meta: { name: 'up', description: 'Starts.' }, args, run() {} }),
    `Starts.

Usage: bazaar up [OPTIONS]

  --a-long-option N  so much is to be said of it that the line goes on and on
                     (1)`,
  )
})

t.test('what was started with nohup goes on without its terminal; what it starts does not', async t => {
  const interruption = JSON.stringify(new URL('../../src/terminal/signals.ts', import.meta.url).href)
  const source = `import { interruptions } from ${interruption}; console.log(...interruptions, process.env.BAZAAR_NOHUP)`

  const said = (nohup: string) => {
    const env = { ...process.env, BAZAAR_NOHUP: nohup }
    return spawnSync(process.execPath, ['--input-type=module', '--eval', source], { env, encoding: 'utf8' }).stdout
  }

  t.equal(said('1'), 'SIGINT SIGTERM undefined\n')
  t.equal(said(''), 'SIGINT SIGTERM SIGHUP undefined\n')
})

t.test('durations have a unit', async t => {
  const read = (text: string) => parseDurationOption('restock', text, 3_600_000)
  t.strictSame(['off', '500ms', '10s', '1.5s', '2m', '1h'].map(read), [0, 500, 10_000, 1500, 120_000, 3_600_000])
  for (const text of ['10', '', '-1s', '0s', '2h', '1 s', 's']) {
    t.throws(() => read(text), { name: 'CommandLineError', message: /--restock must be off or a time like/ }, text)
  }
})

t.test('up checks its options before anything starts', async t => {
  const given = {
    port: '0',
    host: '127.0.0.1',
    data: '/d',
    replicas: '5',
    catalogs: '2',
    cache: 'off',
    products: '/p.json',
    restock: 'off',
    stock: '7',
    orders: 'token',
    logs: 'files',
    currency: 'jpy',
    cors: 'https://Shop.example:443/,http://localhost:5173',
    rateLimit: '20',
    trustProxy: '10.0.0.0/8, ::1',
    timeZone: 'europe/BERLIN',
    class: false,
    detach: false,
  }
  t.match(resolveUpOptions(given, 'secret'), {
    orders: 'token',
    currency: 'JPY',
    cors: ['https://shop.example', 'http://localhost:5173'],
    rateLimit: 20,
    trustProxy: ['10.0.0.0/8', '::1'],
    timeZone: 'Europe/Berlin',
    tlsCert: '',
    data: '/d',
    port: 0,
    replicas: 5,
    catalogs: 2,
    cache: 0,
    products: '/p.json',
    restock: 0,
    stock: 7,
    adminToken: 'secret',
  })

  const refusals = {
    port: '65536',
    replicas: '4',
    catalogs: '0',
    cache: 'none',
    restock: '10',
    stock: '1.5',
    host: '',
    products: '',
  }

  for (const [option, value] of Object.entries(refusals)) {
    t.throws(() => resolveUpOptions({ ...given, [option]: value }, ''), {
      name: 'CommandLineError',
      message: `--${option}`,
    })
  }

  for (const [option, values] of Object.entries({
    cors: ['', 'shop.example', 'https://shop.example/cart', 'https://shop.example?', 'ftp://shop.example', 'null'],
    rateLimit: ['-1', '1.5', 'many'],
    timeZone: ['', 'Berlin', 'Europe/Bonn', 'BST', '+01:00'],
    trustProxy: ['', 'proxy', '10.0.0.0/33', '10.0.0.0/0', '10.0.0.0/8/8', '10.0.0.0/'],
    tlsCert: ['', '/nowhere/cert.pem'],
    tlsKey: ['/nowhere/key.pem'],
  })) {
    for (const value of values) {
      const mistaken = { name: 'CommandLineError', message: `--${toFlagName(option)}` }
      t.throws(() => resolveUpOptions({ ...given, [option]: value }, ''), mistaken, `${option} ${value}`)
    }
  }
})

t.test('a mistyped variable is refused, and those of other programs are not', async t => {
  const warnings: string[] = []
  t.intercept(console, 'error', { value: (line: string) => warnings.push(line) })
  const mistyped = {
    ORDRES: 'ORDERS',
    ORDER: 'ORDERS',
    RATELIMIT: 'RATE_LIMIT',
    TSL_CERT: 'TLS_CERT',
    PROT: 'PORT',
    DATAS: 'DATA',
  }

  for (const [name, meant] of Object.entries(mistyped)) {
    const message = `BAZAAR_${name} is the variable of no option: is it BAZAAR_${meant}?`
    t.throws(() => checkEnvironmentVariables(['HOME', `BAZAAR_${name}`]), { name: 'CommandLineError', message })
  }

  checkEnvironmentVariables([
    'BAZAAR_URL',
    'BAZAAR_SERVICE_HOST',
    'BAZAAR_PORT_80_TCP',
    'BAZAAR_TLS_KEY',
    'BAZAAR_DATA',
  ])
  t.strictSame(warnings, [])
  checkEnvironmentVariables(['BAZAAR_HOME', 'BAZAAR_COLOUR'])
  t.strictSame(warnings, ['bazaar: no option of up has the variable BAZAAR_HOME, BAZAAR_COLOUR'])
})

t.test('an address of a database is taken as it is, or refused without a word of its password', async t => {
  const taken = [
    'postgres://shop@one,two:5433/shop',
    'postgresql://shop:a%23b@[::1]:5432/shop?sslmode=verify-full&sslrootcert=/etc/ca.pem',
    'postgres://db.example/shop?user=shop@db&options=-csearch_path%3Dshop',
    'postgres:///shop?host=/var/run/postgresql',
  ]

  const read = (database: string) => parseSettingOptions({ database: shopSettings.database }, { database }).database
  for (const address of taken) t.equal(read(address), address)
  for (const secret of ['se#cret', 'se/cret', 'se?cret', '12#cret', '12?cret', 'se@c:r/et+=']) {
    const typed = `postgres://shop:${secret}@one,two:5433/shop`
    t.equal(read(typed), typed)
    for (const server of splitPostgresUrl(typed)) t.equal(decodeURIComponent(new URL(server).password), secret)
  }

  for (const wrong of ['shop:se%cret@db/shop', 'sh/op:secret@db/shop', 'shop:secret@db:port/shop']) {
    const message = /^(?!.*cret).* # .*%23/
    t.throws(() => read(`postgres://${wrong}`), { name: 'CommandLineError', message }, wrong)
  }
})

t.test('certificate and key are read before anything starts, and what is wrong with them is said', async t => {
  const folder = mkdtempSync(join(tmpdir(), 'bazaar-pair-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const [cert, key] = [join(folder, 'cert.pem'), join(folder, 'key.pem')]
  writeFileSync(key, privateKey.export({ type: 'pkcs8', format: 'pem' }))
  writeFileSync(cert, rootCertificates[0] as string)

  const read = (tlsCert: string, tlsKey: string) => () => validateTlsOptions({ tlsCert, tlsKey })
  t.throws(read(cert, key), { message: `--tls-cert and --tls-key cannot be used: ${key} is not the key of ${cert}` })
  t.throws(read(key, key), { message: /key\.pem has no certificate in PEM/ })
  t.throws(read(cert, cert), { message: /cert\.pem has no private key in PEM without a passphrase/ })
  t.throws(read(join(folder, 'none'), key), { message: /ENOENT.*none/ })
  t.throws(read(folder, key), { message: /EISDIR/ })
})

t.test('a process that keeps dying is not told about for ever', async t => {
  const line = createEventFormatter()

  const died = (lastWords: string, restartInMs: number): SupervisorNotice => ({
    type: 'died',
    name: 'order-1',
    how: 'ended with status 1',
    restartInMs,
    lastError: lastWords,
    log: '/logs/order-1.log',
  })

  t.equal(line({ type: 'leader', name: 'order-2', term: 3 }, 0), 'order-2 leads (term 3)')
  t.equal(line(died('', 0), 0), 'order-1 ended with status 1; started again')
  t.equal(line({ type: 'up', name: 'order-1', pid: 9 }, 1), 'order-1 is back (pid 9)')
  t.equal(line(died('oh', 100), 2), 'order-1 ended with status 1; started again in 100 ms; it said: oh')
  t.match(line(died('oh', 200), 3), /again and will be kept trying; its log is \/logs\/order-1\.log; it said: oh/)
  t.equal(line(died('oh', 400), 4), null)
  t.equal(line({ type: 'up', name: 'order-1', pid: 9 }, 5), null)
  t.match(line(died('oh', 0), 100_000), /started again/, 'after a quiet minute it is news again')
})

t.test('status is a table that lines up', async t => {
  const unknown = {
    role: null,
    leader: null,
    term: null,
    lastIndex: null,
    commitIndex: null,
    appliedIndex: null,
    rssMiB: null,
  }

  const text = formatSupervisorStatus({
    url: 'http://127.0.0.1:8080',
    data: '/d',
    leader: 'order-1',
    processes: [
      {
        ...unknown,
        name: 'order-1',
        pid: 11,
        state: 'up',
        role: 'leader',
        term: 2,
        lastIndex: 14,
        commitIndex: 14,
        rssMiB: 77.7,
      },
      { ...unknown, name: 'catalog-1', pid: null, state: 'down' },
    ],
  })
  t.equal(
    text,
    `http://127.0.0.1:8080  order-1 leads  /d

process    state  role    term  last  committed  applied  MiB  pid
──────────────────────────────────────────────────────────────────
order-1    up     leader     2    14         14        –   78   11
catalog-1  down   –          –     –          –        –    –    –`,
  )

  const nobody = { url: 'http://127.0.0.1:8080', data: '/d', leader: null, processes: [] }
  t.match(formatSupervisorStatus(nobody), 'http://127.0.0.1:8080  nobody leads  /d')
  const follower = { ...unknown, name: 'order-1', pid: 11, state: 'up', leader: 'elsewhere' }
  t.match(formatSupervisorStatus({ ...nobody, processes: [follower] }), 'stands by: another machine sells')
})

t.test('a result that cannot be written names its file', async t => {
  t.throws(() => writeOutput(t.testdir(), 'text'), { message: /command-line.* cannot be written: EISDIR/ })
  if (existsSync('/dev/full')) {
    t.throws(() => writeOutput('/dev/full', 'text'), { message: /^\/dev\/full cannot be written: ENOSPC/ })
  }
})

t.test('tables align their columns in text and in Markdown', async t => {
  const rows = [
    ['a', '1'],
    ['long|name', '1000'],
  ]
  t.equal(
    formatTextTable(['<name', 'count'], rows),
    ['name       count', '────────────────', 'a              1', 'long|name   1000'].join('\n'),
  )
  t.equal(formatTextTable(['n', '<note'], [['1', '']]), 'n  note\n───────\n1', 'no line ends in blanks')
  t.equal(
    formatTextTable(['<note'], [['\u001b[2J\u009ba\r\nb\u202ec']]),
    'note\n──────────\n [2J a b c',
    'notes of customers are text',
  )
  t.equal(
    formatMarkdownTable(['<name', 'count'], rows),
    ['| name | count |', '| --- | ---: |', '| a | 1 |', '| long\\|name | 1000 |'].join('\n'),
  )
})

t.test('a progress bar redraws at most ten times a second and always at the end', async t => {
  let now = 0
  const drawn: string[] = []
  let columns = 80
  const progress = createTerminalProgressBar(
    text => drawn.push(text),
    () => columns,
    () => now,
  )
  progress.startStage('p = 0.8', 100)

  for (let step = 0; step < 100; step += 1) {
    now += 5
    progress.increment()
  }

  t.equal(drawn.length, 6, 'once to begin, four times in half a second, and the end')
  t.match(drawn.at(-1), /p = 0\.8 {2}100 % ━{28}$/)
  progress.startTimedStage('p = 0.4', 2)
  now += 1000
  progress.increment()
  t.match(drawn.at(-1), /p = 0\.4 {3}50 % ━{14}─{14}$/, 'half of the time')

  columns = 20
  now += 1000
  progress.increment()
  t.equal(drawn.at(-1), `\r\x1b[2Kp = 0.4  100 % ${'━'.repeat(4)}`, 'never more than one line')

  progress.startStage('p = 0.6', 4)
  t.match(drawn.at(-1), /p = 0\.6 {4}0 %/, 'the next begins anew')
  now += 1000
  progress.increment()
  t.match(drawn.at(-1), /p = 0\.6 {3}25 %/, 'and counts steps, not time')
  t.equal(formatProgressLine('x', 999, 1000), `x   99 % ${'━'.repeat(28)}`, 'not all, until it is')
  t.equal(formatProgressLine('x', 3, 2), formatProgressLine('x', 0, 0), 'nor ever more than all')
  t.equal(formatProgressLine('wait', 0, null), 'wait')
  t.equal(formatProgressLine('wait', 1234, null), 'wait  1,234')
  t.match(formatProgressLine('x', 50, 100), / 50 % ━{14}─{14}$/)
})

t.test('there is a bar only on a terminal that can take it away again', async t => {
  const written = (isTTY: boolean, terminal: string | undefined) => {
    let text = ''

    const write = (more: string) => {
      text += more
    }

    const progress = createProgressBar({ isTTY, columns: 80, write } as unknown as NodeJS.WriteStream, terminal)
    progress.startStage('p = 0.8', 100)
    progress.clear()
    return text
  }

  t.match(written(true, 'xterm'), /p = 0\.8/)
  t.match(written(true, undefined), /p = 0\.8/)
  t.equal(written(true, 'dumb'), '')
  t.equal(written(false, 'xterm'), '')
})

t.test('an interruption takes the bar away for good, and waits for all that has to end', async t => {
  const [progress, interruption] = ['progress-bar', 'interruption'].map(name =>
    JSON.stringify(new URL(`../../src/terminal/${name}.ts`, import.meta.url).href),
  )
  const source = `
    import { progressOn } from ${progress}
    import { whenInterrupted } from ${interruption}
    const stream = { isTTY: true, columns: 80, write: text => process.stdout.write(text) }
    const progress = progressOn(stream, 'xterm')
    progress.stage('p = 0.8', 1)
    whenInterrupted(async () => progress.step())
    for (const shop of ['one', 'other']) {
      whenInterrupted(() => new Promise(resolve => setTimeout(() => resolve(console.error(shop, 'stopped')), 20)))
    }
    process.kill(process.pid, 'SIGINT')
    setInterval(() => {}, 1000)`

  const { stdout, stderr, status } = spawnSync(process.execPath, ['--input-type=module', '--eval', source], {
    encoding: 'utf8',
  })
  t.equal(status, 1)
  t.equal(stderr, 'bazaar: interrupted\none stopped\nother stopped\n')
  t.match(stdout, /p = 0\.8 {4}0 % ─{28}$/, 'what is under way draws none')
})

const data = '/var/lib/bazaar'
const options = { dataDirectory: data, user: 'bazaar', nodePath: '/opt/node', folder: '/etc/systemd/system' }

/** Runs `deploy check` on a shop that answers as told; gives its exit status and what it said. */
async function check(t: Test, answer: (route: string) => { status?: number; body: object }, wait: string) {
  const server = createServer(async (request, response) => {
    const { method, url, headers } = request
    const sent = method === 'GET' ? [] : [await text(request), headers.authorization]
    const { status = 200, body } = answer([method, url, ...sent].join(' '))
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))
  }).listen(0, '127.0.0.1')

  await once(server, 'listening')
  t.teardown(() => server.close())
  const said: string[] = []
  const restores = (['log', 'error'] as const).map(method =>
    t.intercept(console, method, { value: (line: string) => said.push(line) }),
  )
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  await runCommand(deployCheckCommand, ['--url', url, '--wait', wait])
  for (const { restore } of restores) restore()
  const status = process.exitCode
  process.exitCode = 0

  return { status, said: said.join('\n') }
}

const textOf = (files: readonly { name: string; text: string }[], name: string): string =>
  files.find(file => file.name === name)?.text ?? ''

t.test('every process of the topology has a unit that restarts it, and the target wants them all', async t => {
  const processes = buildTopology({ ...defaultSettings, replicas: 5 }, data)
  const files = renderUnitFiles(processes, options)
  const units = processes.map(({ name }) => `bazaar-${name}.service`)
  t.same(files.map(({ name }) => name).sort(), ['bazaar.target', ...units].sort())
  t.match(textOf(files, 'bazaar.target'), `Wants=${units.join(' ')}`)

  for (const { name, entry, env } of processes) {
    const text = textOf(files, `bazaar-${name}.service`)
    t.match(text, `ExecStart=/opt/node ${entry}\n`)
    t.match(text, `\nRestart=always\n`)
    t.match(text, '\nUser=bazaar\n')
    t.match(text, `\nReadWritePaths=${data}\n`)
    t.match(text, `\nConditionPathIsMountPoint=${data}\n`)

    for (const [key, value] of Object.entries(env)) {
      if (value !== '') t.match(text, `\nEnvironment="${key}=${value}"\n`)
    }
  }
})

t.test('only the front-end has a network, and only a low port takes a capability', async t => {
  const unit = (port: number, name: string) =>
    textOf(renderUnitFiles(buildTopology({ ...defaultSettings, port }, data), options), `bazaar-${name}.service`)
  t.match(unit(80, 'order-1'), '\nPrivateNetwork=yes\n')
  t.notMatch(unit(80, 'frontend-1'), 'PrivateNetwork')
  t.match(unit(80, 'frontend-1'), '\nIPAddressDeny=169.254.169.254\n', 'the credentials of the machine')
  t.match(unit(80, 'frontend-1'), '\nAmbientCapabilities=CAP_NET_BIND_SERVICE\n')
  t.match(unit(8080, 'frontend-1'), '\nAmbientCapabilities=\n')
})

t.test('units are written once, and a change of one setting restarts only whom it concerns', async t => {
  const folder = mkdtempSync(join(tmpdir(), 'bazaar-units-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  const [to, own] = [join(folder, 'units'), join(folder, 'data')]
  for (const path of [to, own]) mkdirSync(path)

  const changed = async (...words: string[]): Promise<string[]> => {
    const lines: string[] = []
    const restore = t.intercept(console, 'log', { value: (line: string) => lines.push(line) })
    await runCommand(deployUnitsCommand, ['--to', to, '--data', own, ...words])
    restore.restore()

    return lines
  }

  t.equal((await changed()).length, 6)
  t.same(await changed(), [])
  t.same(await changed('--cache', '5'), ['bazaar-frontend-1.service'])
  t.same(await changed('--cache', '5', '--restock', '10s'), ['bazaar-catalog-1.service'])

  const again = ['--cache', '5', '--restock', '10s']
  t.same(await changed(...again, '--orders', 'token'), ['bazaar-frontend-1.service'])
  t.same(await changed(...again), [], 'what was closed stays closed')

  const units = readdirSync(to).map(name => readFileSync(join(to, name), 'utf8'))
  t.notMatch(units.join(), await getOrCreateAdminToken(own), 'everybody may read a unit')
  const notes = [
    '{damaged',
    '{"term":1,"replicas":7,"replicasCrc":"1ad5be0d"}',
    '{"replicas":3,"replicasCrc":"6dd28e9b"}',
  ]

  for (const [number, state] of notes.entries()) {
    mkdirSync(join(own, `order-${number + 1}`))
    writeFileSync(join(own, `order-${number + 1}`, 'state.json'), state)
  }

  const before = readdirSync(to)
  await t.rejects(changed('--replicas', '5'), { message: /--replicas must stay 3, .* got 5$/ })
  rmSync(join(own, 'order-3'), { recursive: true })
  await t.rejects(changed('--replicas', '1'), { message: /--replicas must stay 3, .* got 1$/ }, 'of before the note')
  t.same(readdirSync(to), before)
})

t.test('a shop that is deployed is waited for, and neither its stock nor its prices change', async t => {
  const asked: string[] = []

  const answer = (route: string) => {
    asked.push(route)
    const error = { code: 503, reason: 'NO_QUORUM', message: 'not yet' }
    if (route === 'GET /ready' && asked.length < 3) return { status: 503, body: { error } }

    const [old, hat] = [
      { name: 'Old', price: 0.125, quantity: 0 },
      { name: 'Hat', price: 9.5, quantity: 0 },
    ]

    return { body: { data: route === 'GET /products' ? [old, hat] : hat } }
  }

  t.same(await check(t, answer, '20s'), { status: 0, said: 'ready, with 2 products' })
  t.same(asked.splice(0), ['GET /ready', 'GET /ready', 'GET /ready', 'GET /products'])
  const data = t.testdir({ 'admin-token': 'secret\n' })
  t.intercept(process, 'env', { value: { ...process.env, BAZAAR_DATA: data } })
  t.same(await check(t, answer, '20s'), { status: 0, said: 'ready, with 2 products, and takes changes' })
  t.same(asked.slice(-2), ['GET /products', 'PUT /products/Hat {"price":9.5} Bearer secret'], 'on the machine itself')

  const closed = await check(t, () => ({ status: 503, body: {} }), '1ms')
  t.match(closed, { status: 1, said: /not ready after 0\.001 s \(GET http:\S+\/ready\)$/ })
})

t.test('help needs neither the tools for AWS nor a deployment', async t => {
  const main = fileURLToPath(new URL('../../dist/main.js', import.meta.url))
  const words = ['deploy', 'bench', '--clients', '9', '-h']
  const { stdout, stderr } = spawnSync(process.execPath, [main, ...words], { encoding: 'utf8' })
  t.match({ stdout, stderr }, { stdout: /^Usage: bazaar deploy /m, stderr: /^$/ })
})

t.test('the unit of a shop outlives an upgrade of Node, and has the supervisor stop the others', async t => {
  const main = fileURLToPath(new URL('../../dist/main.js', import.meta.url))
  const words = ['service', 'install', '--print', '--data', '/srv/my shop']
  const { stdout } = spawnSync(process.execPath, [main, ...words], { encoding: 'utf8' })
  t.match(stdout, /\nExecStart="\S+\/node" "\S+" up\n/)
  t.notMatch(stdout, /\nExecStart="[^"]*\d+\.\d+/, 'no version is in its path')
  t.match(stdout, '\nKillMode=mixed\nOOMPolicy=continue\n')
})

t.test('the help names every command that there is', async t => {
  const main = fileURLToPath(new URL('../../dist/main.js', import.meta.url))
  const run = (word: string) => spawnSync(process.execPath, [main, word], { encoding: 'utf8' })
  const known = /it is one of (.*)/.exec(run('no-command').stderr)?.[1]?.split(', ')
  t.strictSame(
    Array.from(run('--help').stdout.matchAll(/^ {2}(\w+) /gm), ([, name]) => name),
    known,
  )
})

t.test('of a test file all assertions are counted, and each way to fail is told', async t => {
  const begin = "import t from 'tap'\n"
  const files: Record<string, [text: string, passed: number, skipped: string[], failure: RegExp]> = {
    mixed: [
      `${begin}t.test('sums', async t => { t.equal(1, 1); t.equal(1, 2, 'one is two'); t.pass('one', { skip: 'no x' }) })
      t.test('moon', { skip: 'too far' }, async () => {})`,
      1,
      ['sums > one: no x', 'moon: too far'],
      /^not ok 2 - sums > one is two\n[\s\S]*mixed\.ts:2:[\s\S]*-2\n +\+1\n/,
    ],
    endless: ['for (;;) {}', 0, [], /^the file was not over after 1 s$/],
    early: [`${begin}t.test('leaves', async t => { t.ok(1); process.exit() })`, 1, [], /test unfinished/],
    killed: [`${begin}t.pass(); process.kill(process.pid, 'SIGKILL')`, 1, [], /^the file ended with SIGKILL$/],
    broken: ['process.exit(9)', 0, [], /^the file ended with status 9$/],
    empty: [begin, 0, [], /^the file has no tests$/],
    untidy: [
      `${begin}import { spawn } from 'node:child_process'
      import { mkdtempSync } from 'node:fs'
      import { tmpdir } from 'node:os'
      mkdtempSync(tmpdir() + '/lost-')
      spawn('sleep', ['1000'], { detached: true, stdio: 'ignore' }).unref()
      t.pass()`,
      1,
      [],
      /^the file left behind \S+\/lost-\w+, process \d+: sleep 1000$/,
    ],
  }

  const cwd = t.testdir(Object.fromEntries(Object.entries(files).map(([name, [text]]) => [`${name}.ts`, text])))

  const run = async ([name, [, passed, skipped, failure]]: [string, (typeof files)[string]]) => {
    const timeoutSeconds = name === 'endless' ? 1 : 60
    const result = await runTestFile(`${name}.ts`, { cwd, env: process.env, timeoutSeconds })
    t.match(result, { file: `${name}.ts`, passed, failed: 1, skipped, failures: [failure] }, name)
  }

  await Promise.all(Object.entries(files).map(run))
})

t.test('tokens are told once, listed without themselves, and taken back', async t => {
  const data = t.testdir()

  const token = async (...words: string[]): Promise<string> => {
    const lines: string[] = []
    const restore = t.intercept(console, 'log', { value: (line: string) => lines.push(line) })
    await runCommand(tokenCommand, [...words, '--data', data]).finally(restore.restore)
    return lines.join('\n')
  }

  const first = await token('add', 'checkout', '--may', 'orders,read')
  t.match(first, /^\S{32}$/)
  const second = await token('renew', 'Checkout', '--keep-old', '1h')
  t.not(second, first)

  const list = await token('list')
  t.match(list, /\nadmin +everything .*\ncheckout +orders, read +20\d\d-\d\d-\d\d +never$/)
  t.notMatch(list, second)
  t.equal(await token('renew', 'admin'), await getOrCreateAdminToken(data))

  const refusals: [words: string[], message: RegExp][] = [
    [['add', 'checkout', '--may', 'orders'], /there is a token checkout/],
    [['add', 'till'], /--may is missing: orders, stock, read/],
    [['add', 'till', '--may', 'all'], /--may must be one of orders, stock, read, got "all"/],
    [['add', '-', '--may', 'read'], /name must be letters/],
    [['remove', 'till'], /no token is called "till"; there are: checkout/],
    [['remove'], /NAME is missing/],
    [['show'], /token takes add, list, remove, renew, got "show"/],
  ]

  for (const [words, message] of refusals) await t.rejects(token(...words), { message }, words.join(' '))
  t.equal(await token('remove', 'checkout'), '')
  t.notMatch(await token('list'), 'checkout')
})

t.test('a file of products may come through a pipe, and one that cannot be read is named', async t => {
  const folder = t.testdir({ 'bad.csv': 'name,price\nTux,x\nFox,y\n' })
  const pipe = join(folder, 'pipe')
  if (spawnSync('mkfifo', [pipe]).status !== 0) throw new Error('there is no mkfifo')

  const reading = readProductFile(pipe)
  writeFileSync(pipe, 'name,price,quantity\nTux,1,2\n')
  t.strictSame((await reading).products, [{ name: 'Tux', price: 1, quantity: 2 }])

  const refusals: [string, RegExp][] = [
    [join(folder, 'none.csv'), /^cannot read the products of .*none\.csv: ENOENT/],
    [folder, /EISDIR/],
    ['/dev/zero', /it is longer than 128 MiB/],
    [join(folder, 'bad.csv'), /bad\.csv:\n {2}row 2: the price "x" is not a number\n {2}row 3: /],
  ]

  for (const [path, message] of refusals) {
    await t.rejects(readProductFile(path), { name: 'ClusterError', reason: 'PRODUCTS_UNREADABLE', message })
  }
})

t.test(
  'a spreadsheet has a line for each product and each extra of an order, whose totals are what was charged',
  async t => {
    const order = {
      ...{ number: 412, state: 'placed', createdAt: '2026-12-20T23:30:00.000Z', paidAt: null, currency: 'EUR' },
      ...{ key: 'cart;=1+41;x', reference: '=A1', lines: [{ name: 'Tux', quantity: 2, price: 26, returned: 1 }] },
      ...{ extras: [{ title: '10 % off', price: -5.2 }], total: 46.8, refund: 26, refunded: 20.79, packed: false },
    } as const
    t.equal(
      formatOrdersCsv([order as never], 'Europe/Berlin'),
      `\ufefforder,time,state,type,product,quantity,price,total,returned,key,reference,packed,refunded\r
412,2026-12-21 00:30:00,placed,buy,Tux,2,26,52,1,"cart;=1+41;x",'=A1,false,20.79\r
412,2026-12-21 00:30:00,placed,extra,10 % off,1,-5.2,-5.2,0,"cart;=1+41;x",'=A1,false,\r
`,
    )
  },
)

t.test('a bookkeeper reads each payment in the time of the shop', async t => {
  const payment = { at: '2026-12-20T23:30:00.000Z', order: 412, reference: 'cart-7', amount: -20.79 }
  const things = { lines: [{ name: 'Tux', quantity: 2 }], extras: [{ title: 'Shipping', price: 4.9 }], payment: 'cash' }
  const sheet = exportPaymentsCsv([{ ...payment, ...things }], 'Europe/Berlin')
  t.equal(
    sheet,
    '\ufefftime,order,reference,products,extras,amount,payment,Shipping\r\n2026-12-21 00:30:00,412,cart-7,2 Tux,Shipping 4.90,-20.79,cash,\r\n',
  )

  const german = exportPaymentsCsv([{ ...payment, ...things }], 'Europe/Berlin', ',')
  t.match(german, '00:30:00;412;cart-7;2 Tux;Shipping 4.90;-20,79;cash', 'as a German spreadsheet expects it')
})

t.test('a bookkeeper gets a column for each text of the orders and for each extra', async t => {
  const sale = { at: '2026-12-20T10:00:00.000Z', lines: [], amount: 9 }
  const extras = [
    { title: 'Shipping', price: 0.1 },
    { title: 'Shipping', price: 0.2 },
    { title: 'tax', price: 1.125 },
  ]
  const sheet = exportPaymentsCsv(
    [
      { ...sale, order: 1, extras, data: { payment: 'cash', tax: 'A19', amount: '=1+1' } },
      { ...sale, order: 2, extras: [{ title: '=off', price: -2 }], data: { constructor: 'x' } },
    ],
    'UTC',
  )

  const [headings, ...rows] = sheet.split('\r\n')
  t.match(headings, /,amount,payment,data: amount,constructor,tax,'=off,Shipping,extra: tax$/)
  t.match(rows, [/,9,cash,'=1\+1,,A19,,0\.3,1\.125$/, /,9,,,x,,-2,,$/])

  const coupons = Array.from({ length: 500 }, (_, order) => ({
    ...sale,
    order,
    extras: [...extras, { title: `${order} off`, price: -1 }],
  }))
  const [wide = ''] = exportPaymentsCsv(coupons, 'UTC').split('\r\n')
  t.match([wide.split(',').length, wide], [107, /,Shipping,tax$/], 'of very many titles, the commonest')
})

t.test('an owner says what a column is in one option for each', async t => {
  const args = { column: columnOption }
  const { column } = parseArguments(args, ['--column', 'Montant TTC=price', '--column', 'a=b=Not used'])
  t.strictSame(
    [...parseColumnOptions(column)],
    [
      ['Montant TTC', 'price'],
      ['a=b', 'not used'],
    ],
  )
  t.throws(
    () => parseColumnOptions(['Montant']),
    /^--column must be 'HEADING=WHAT' with one of SKU, title, price, .*, got Montant$/,
  )
})
