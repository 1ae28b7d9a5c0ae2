import { once } from 'node:events'
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { readUnitVariable } from '@bazaar/cluster'
import { saveBackupOption } from '@bazaar/data-directory'
import { runCommand } from '@bazaar/terminal'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { deployCheckCommand } from '../src/commands/deploy.ts'
import { deployUnitsCommand } from '../src/commands/deploy-units.ts'
import { renderUnitFiles } from '../src/systemd/units.ts'

t.test('keeps the database URL out of unit files and refuses to switch storage on an existing shop', async t => {
  const directory = t.testdir({ units: {}, data: { 'order-1': {} } })
  const [unitDirectory = '', dataDirectory = '', secrets = ''] = ['units', 'data', 'secrets'].map(name =>
    join(directory, name),
  )
  const printed = t.capture(console, 'log')

  const writeUnits = async (...args: string[]) => {
    await runCommand(deployUnitsCommand, [
      '--to',
      unitDirectory,
      '--data',
      dataDirectory,
      '--secrets',
      secrets,
      ...args,
    ])
    return printed.args().flat()
  }

  const databaseArgs = (password: string) => ['--database', `postgres://shop:${password}@db.example/shop`]
  await writeUnits(...databaseArgs('sesame'))
  const unitTexts = readdirSync(unitDirectory).map(name => readFileSync(join(unitDirectory, name), 'utf8'))
  t.notMatch(unitTexts.join(), 'sesame')
  t.equal(statSync(secrets).mode & 0o777, 0o600)

  const replicaUnit = readFileSync(join(unitDirectory, 'bazaar-order-1.service'), 'utf8')
  t.match(replicaUnit, '\nIPAddressDeny=169.254.169.254\n', 'has network access, but not to the instance credentials')
  t.notMatch(replicaUnit, 'PrivateNetwork')
  t.strictSame(await writeUnits(...databaseArgs('sesame')), [])
  t.strictSame(
    await writeUnits(...databaseArgs('other')),
    [1, 2, 3].map(id => `bazaar-order-${id}.service`),
  )

  writeFileSync(join(dataDirectory, 'order-1/copy.jsonl'), '')
  await t.rejects(writeUnits(), { reason: 'OTHER_STORAGE' })
  writeFileSync(join(dataDirectory, 'order-1/log.jsonl'), '')
  await t.rejects(writeUnits(...databaseArgs('other')), { reason: 'OTHER_STORAGE' })
})

t.test('the frontend may write to its backup directory, and settings stay text in its unit', async t => {
  const directory = t.testdir({ units: {}, data: {} })
  t.capture(console, 'log')

  const writeUnits = async (...args: string[]) => {
    await runCommand(deployUnitsCommand, ['--to', join(directory, 'units'), '--data', join(directory, 'data'), ...args])
    return (name: string) => readFileSync(join(directory, `units/bazaar-${name}.service`), 'utf8')
  }

  const readUnit = await writeUnits('--backup-to', '/mnt/"a" b', '--public-url', 'https://shop.example/caf%C3%A9')
  t.match(readUnit('frontend-1'), '\nReadWritePaths="-/mnt/\\"a\\" b"\n')
  t.match(readUnit('frontend-1'), '\nEnvironment="BAZAAR_BACKUP_TO=/mnt/\\"a\\" b"\n')
  t.match(readUnit('frontend-1'), '\nEnvironment="BAZAAR_PUBLIC_URL=https://shop.example/caf%%C3%%A9"\n')
  t.notMatch(readUnit('order-1'), '/mnt/')

  await writeUnits('--backup-to', 's3://bucket/a\nUser=root')
  t.notMatch(readUnit('frontend-1'), /^User=root|^ReadWritePaths="/m)

  await saveBackupOption(join(directory, 'data'), { backupTo: '/mnt/remembered', endpoint: '', region: '' })
  await writeUnits()
  t.match(readUnit('frontend-1'), '\nReadWritePaths="-/mnt/remembered"\n')

  await writeUnits('--backup-to', 'off')
  t.match(readUnit('frontend-1'), '\nEnvironment="BAZAAR_BACKUP_TO=off"\n')
  t.notMatch(readUnit('frontend-1'), /^ReadWritePaths="/m)
})

t.test('a socket holds the port, but only for as long as the frontend wants it', async t => {
  t.capture(console, 'log')
  const listPortLines = async (...args: string[]) => {
    const directory = t.testdir({ units: {}, data: {} })
    await runCommand(deployUnitsCommand, ['--to', `${directory}/units`, '--data', `${directory}/data`, ...args])

    return readdirSync(`${directory}/units`).flatMap(name => {
      const text = readFileSync(`${directory}/units/${name}`, 'utf8')
      const lines =
        text.match(/^(\w+=.*\.socket.*|.*BAZAAR_PORT.*|(ListenStream|StopWhenUnneeded|WantedBy)=.*)$/gm) ?? []
      return lines.map(line => `${name}: ${line}`)
    })
  }

  t.strictSame(await listPortLines(), [
    'bazaar-frontend-1.service: Wants=bazaar-frontend-1.socket',
    'bazaar-frontend-1.service: PartOf=bazaar-frontend-1.socket',
    'bazaar-frontend-1.service: Environment="BAZAAR_PORT=80"',
    'bazaar-frontend-1.socket: StopWhenUnneeded=yes',
    'bazaar-frontend-1.socket: ListenStream=0.0.0.0:80',
    'bazaar.target: WantedBy=multi-user.target',
  ])
  t.equal(
    (await listPortLines('--host', '::', '--port', '8080'))[4],
    'bazaar-frontend-1.socket: ListenStream=[::]:8080',
  )
  t.strictSame(
    await listPortLines('--host', 'localhost'),
    ['bazaar-frontend-1.service: Environment="BAZAAR_PORT=80"', 'bazaar.target: WantedBy=multi-user.target'],
    "systemd can't resolve a name, so the frontend opens that port itself",
  )
})

t.test('each directive gets an unusual path in the form that systemd reads there', async t => {
  const env = { BAZAAR_DATABASE: 'postgres://db', BAZAAR_DATA: '/srv/a\nb\\n 5%' }
  const [, unit] = renderUnitFiles([{ name: 'order-1', entry: '/opt/my $shop/main.js', env }], {
    dataDirectory: '/srv/"my" 100%',
    user: 'bazaar',
    nodePath: '/opt/my $node',
    secretsPath: '/etc/my 100%',
  })
  const text = unit?.text ?? ''

  t.strictSame(text.match(/^\w+=.*my.*$/gm), [
    String.raw`RequiresMountsFor="/srv/\"my\" 100%%"`,
    'ConditionPathIsMountPoint=/srv/"my" 100%%',
    'ExecStart="/opt/my $node" "/opt/my $$shop/main.js"',
    'EnvironmentFile=/etc/my 100%%',
    'WorkingDirectory=/srv/"my" 100%%',
    String.raw`ReadWritePaths="/srv/\"my\" 100%%"`,
  ])
  t.equal(readUnitVariable(text, 'BAZAAR_DATA'), '/srv/a\nb\\n 5%')
})

t.test("deploy units rejects values that a unit can't hold, before it writes anything", async t => {
  const directory = createTempDirectory()
  const writeUnits = (...args: string[]) => runCommand(deployUnitsCommand, ['--to', directory, ...args])

  await t.rejects(writeUnits('--data', `${directory}/a\nUser=root`), {
    message: "--data can't contain line breaks or control characters",
  })
  await t.rejects(writeUnits('--data', directory, '--secrets', `${directory}/a\\`), {
    message: "--secrets can't end with a space or a backslash",
  })
  await t.rejects(writeUnits('--data', directory, '--user', 'a b'), {
    message: '--user must be a user name, got "a b"',
  })
  t.strictSame(readdirSync(directory), [])
})

t.test("only the frontend gets the bucket's access key, from a private file", async t => {
  const directory = t.testdir({ units: {}, data: {} })
  const env = { PATH: process.env.PATH, AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'se$ame' }
  t.intercept(process, 'env', { value: env })
  const printed = t.capture(console, 'log')
  const keyPath = join(directory, 'secrets-backup')
  const readUnit = (name: string) => readFileSync(join(directory, `units/bazaar-${name}.service`), 'utf8')

  const writeUnits = async () => {
    const paths = ['--to', `${directory}/units`, '--data', `${directory}/data`, '--secrets', `${directory}/secrets`]
    await runCommand(deployUnitsCommand, [...paths, '--backup-to', 's3://bucket/shop'])
    return printed.args().flat()
  }

  await writeUnits()
  t.equal(readFileSync(keyPath, 'utf8'), 'AWS_ACCESS_KEY_ID="id"\nAWS_SECRET_ACCESS_KEY="se\\$ame"\n')
  t.equal(statSync(keyPath).mode & 0o777, 0o600)
  t.match(readUnit('frontend-1'), `\nEnvironmentFile=-${keyPath}\n`)
  t.notMatch(readUnit('order-1'), keyPath)

  env.AWS_SECRET_ACCESS_KEY = 'other'
  t.strictSame(await writeUnits(), ['bazaar-frontend-1.service'])
  env.AWS_SECRET_ACCESS_KEY = ''
  t.strictSame(await writeUnits(), [], 'the saved key stays')
})

t.test('deploy check waits longer for a long log, even one that grows while it waits', async t => {
  const dataDirectory = createTempDirectory()
  const logPath = join(dataDirectory, 'order-1/copy.jsonl')
  mkdirSync(join(dataDirectory, 'order-1'))
  writeFileSync(logPath, '')

  const server = createServer((_request, response) => {
    truncateSync(logPath, 300_000)
    response.writeHead(503).end('{}')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  t.intercept(process, 'env', { value: { ...process.env, BAZAAR_DATA: dataDirectory } })

  const printed = t.capture(console, 'error')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  t.equal(await runCommand(deployCheckCommand, ['--url', url, '--wait', '100ms']), 1)

  process.exitCode = 0
  t.match(printed.args().join(), 'not ready after 0.4 s')
})

t.test("deploy check doesn't print the password in a URL", async t => {
  const server = createServer((_request, response) => response.writeHead(503).end('{}'))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())

  const printed = t.capture(console, 'error')
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  t.equal(await runCommand(deployCheckCommand, ['--url', `http://ada:hunter2@${host}`, '--wait', '100ms']), 1)

  process.exitCode = 0
  const shown = `http://***@${host}`
  t.strictSame(printed.args(), [[`bazaar: ${shown}: not ready after 0.1 s (GET ${shown}/ready)`]])
})

t.test('says which path option cannot be used, and why', async t => {
  const directory = t.testdir({ units: {}, data: {}, locked: {}, file: '' })
  t.capture(console, 'log')

  const writeUnits = (changed: Record<string, string>) => {
    const paths = Object.entries({ to: 'units', data: 'data', secrets: 'secrets', ...changed })
    const args = paths.flatMap(([option, path]) => [`--${option}`, join(directory, path)])
    return runCommand(deployUnitsCommand, [...args, '--database', 'postgres://shop@127.0.0.1/shop'])
  }
  const assertRejected = async (option: string, path: string, problem: string) => {
    const message = await writeUnits({ [option]: path }).catch((error: Error) => error.message)
    t.equal(message, `--${option} ${join(directory, path)} cannot be used: ${problem}`)
  }

  const missing = "the directory doesn't exist; create it first"
  const isFile = 'there is a file where a directory should be'
  await assertRejected('to', 'missing', missing)
  await assertRejected('to', 'file', isFile)
  t.strictSame(readdirSync(join(directory, 'data')), [], 'a mistyped --to changes nothing')

  await assertRejected('data', 'missing', missing)
  await assertRejected('data', 'file', isFile)
  await assertRejected('secrets', 'missing/secrets', missing)
  await assertRejected('secrets', 'file/secrets', isFile)
  await assertRejected('secrets', 'units', 'there is a directory where a file should be')

  // Permissions don't apply to root.
  if (process.getuid?.() === 0) return

  const denied = "this user doesn't have permission; run this command with sudo"
  for (const mode of [0o000, 0o500]) {
    chmodSync(join(directory, 'locked'), mode)
    await assertRejected('to', 'locked', denied)
    await assertRejected('data', 'locked', denied)
    await assertRejected('secrets', 'locked/secrets', denied)
  }
})

t.test("deploy units says that it doesn't read --products", async t => {
  const directory = createTempDirectory()
  t.capture(console, 'log')
  const warnings = t.capture(console, 'error')
  const args = ['--to', directory, '--data', directory]

  await runCommand(deployUnitsCommand, args)
  t.strictSame(warnings.args(), [])

  await runCommand(deployUnitsCommand, [...args, '--products', 'products.csv'])
  t.strictSame(warnings.args(), [['bazaar: --products has no effect here: a new shop starts with the sample products']])
})

t.test('deploy units listens on all interfaces, unless --host names one', async t => {
  const directory = createTempDirectory()
  t.capture(console, 'log')
  const readHost = async (...args: string[]) => {
    await runCommand(deployUnitsCommand, ['--to', directory, '--data', directory, ...args])
    const unitName = readdirSync(directory).find(name => /frontend.*\.service$/.test(name)) as string
    return /BAZAAR_HOST=([\d.]+)/.exec(readFileSync(join(directory, unitName), 'utf8'))?.[1]
  }

  t.equal(await readHost(), '0.0.0.0')
  t.equal(await readHost('--host', '127.0.0.1'), '127.0.0.1')
})
