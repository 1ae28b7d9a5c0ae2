import { lstatSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { shopSettings } from '@bazaar/contract'
import { forgetBackupOption, readSavedBackupOption, saveBackupOption } from '@bazaar/data-directory'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { serviceCommand } from '../src/commands/service.ts'
import { upCommand } from '../src/commands/up.ts'
import { protectSavedBackupOption } from '../src/systemd/backup-access.ts'
import { renderSite } from '../src/systemd/caddy.ts'
import { ConfigChanges } from '../src/systemd/config-changes.ts'
import { parseEnvironmentFile, updateEnvironmentFile } from '../src/systemd/environment-file.ts'
import {
  applySettingChanges,
  assertFitsBehindProxy,
  assertFitsInUnit,
  parseDomainOption,
  planSecretChanges,
  planSettingChanges,
} from '../src/systemd/service-options.ts'
import { parseServiceUnit, renderServiceUnit } from '../src/systemd/service-unit.ts'

const awkwardText = String.raw`100% "new" $HOME 'a' \n \ ${'`id`'} $& #`
const unit = {
  user: 'alice',
  dataDirectory: '/srv/shop',
  host: '127.0.0.1',
  port: 8080,
  isClassroom: false,
  backupDirectory: null,
}

const planChanges = (request: Partial<Parameters<typeof planSettingChanges>[0]>) =>
  planSettingChanges({ passed: {}, saved: {}, domain: '', savedDomain: '', ...request })

t.test('service install has every option of up', async t => {
  t.hasProps(serviceCommand.args, [...Object.keys(upCommand.args), ...Object.keys(shopSettings)])
})

t.test('a domain implies the options of a public shop, and removing it keeps orders closed', async t => {
  const domain = 'shop.example'
  const saved = planChanges({ domain })
  t.strictSame(saved, { publicUrl: `https://${domain}`, trustProxy: '127.0.0.1', orders: 'token', products: 'none' })

  t.strictSame(planChanges({ saved, domain, savedDomain: domain }), {})
  t.strictSame(planChanges({ saved, domain: 'b.example', savedDomain: domain }), { publicUrl: 'https://b.example' })
  t.strictSame(planChanges({ saved, savedDomain: domain }), { publicUrl: '', trustProxy: '' })

  const own = { products: '/srv/products.csv', orders: 'open', trustProxy: '10.0.0.0/8' }
  const merged = applySettingChanges(own, planChanges({ saved: own, domain }))
  t.hasStrict(merged, { ...own, trustProxy: '10.0.0.0/8,127.0.0.1' })
})

t.test('options stay until they are reset, and paths become absolute', async t => {
  const saved = { currency: 'EUR', cors: '*' }
  const merged = applySettingChanges(saved, planChanges({ saved, passed: { cors: '', backupTo: 'backups' } }))

  t.equal(merged.currency, 'EUR')
  t.equal(merged.cors, undefined)
  t.equal(merged.backupTo, resolve('backups'))
  t.equal(planChanges({ passed: { backupTo: 'S3://bucket/Shop' } }).backupTo, 's3://bucket/Shop')
  for (const backupTo of ['off', '']) {
    t.strictSame(planChanges({ saved: { backupTo: '/mnt' }, passed: { backupTo } }), { backupTo: 'off' })
  }
})

t.test('rejects values that would break out of a file, or bypass Caddy', async t => {
  for (const domain of ['https://a.example', 'a.example:8443', 'a.example/x', 'a {', '*.a.example', '10.0.0.1', 'a']) {
    t.throws(() => parseDomainOption(domain), /--domain must be a domain name/, domain)
  }
  t.equal(parseDomainOption('Bücher.Example.'), 'xn--bcher-kva.example')

  t.throws(() => planChanges({ passed: { backupTo: '/a\nb' } }), /--backup-to can't contain line breaks/)
  t.throws(() => planChanges({ passed: { trustProxy: 'nginx' } }), /--trust-proxy must be/)
  for (const change of [{ user: 'a b' }, { host: '%h' }, { dataDirectory: '/a\nb' }, { dataDirectory: '/a\\' }]) {
    t.throws(() => assertFitsInUnit({ ...unit, ...change }), { name: 'CommandLineError' })
  }

  t.throws(
    () => assertFitsBehindProxy({ host: '0.0.0.0', port: '443', tlsCert: '/cert.pem' }),
    /rerun with --host 127.0.0.1 --port 8080 --tls-cert '' --tls-key ''/,
  )
})

t.test('access to a bucket is saved only for --backup-to s3://, and replaces an old session', async t => {
  const env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }

  t.strictSame(planSecretChanges('/mnt/backups', env, {}), {})
  t.strictSame(planSecretChanges('s3://bucket', env, {}), { ...env, AWS_SESSION_TOKEN: '' })
  t.strictSame(planSecretChanges('s3://bucket', {}, env), {})
  t.throws(() => planSecretChanges('s3://bucket', {}, {}), /needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY/)
})

t.test("the environment file keeps the user's own lines, and values stay text", async t => {
  const ownLines = "# BAZAAR_CORS=old\nNOTE='first\nBAZAAR_CORS=quoted'\n  BAZAAR_CURRENCY = EUR \r\n"
  const text = `${ownLines}BAZAAR_CORS=a\\\nb\nBAZAAR_STOCK=1\nBAZAAR_STOCK=2`
  const own = { NOTE: 'first\nBAZAAR_CORS=quoted', BAZAAR_CURRENCY: 'EUR' }
  t.strictSame(parseEnvironmentFile(text), { ...own, BAZAAR_CORS: 'ab', BAZAAR_STOCK: '2' })

  const changes = { BAZAAR_CURRENCY: 'EUR', BAZAAR_STOCK: '3', BAZAAR_PRODUCTS: awkwardText }
  const updated = updateEnvironmentFile(text, { ...changes, BAZAAR_CORS: '' })
  t.ok(updated.startsWith(`${ownLines}BAZAAR_STOCK="3"\nBAZAAR_PRODUCTS="`))
  t.strictSame(parseEnvironmentFile(updated), { ...own, ...changes })
})

t.test('a unit can be read back, and has every line of a unit without the newer options', async t => {
  const options = { ...unit, dataDirectory: `/${awkwardText}`, backupDirectory: `/mnt/${awkwardText}` }
  t.strictSame(parseServiceUnit(renderServiceUnit(options)), options)
  t.strictSame(parseServiceUnit(renderServiceUnit({ ...unit, isClassroom: true })), { ...unit, isClassroom: true })

  // After a rollback, an older release leaves a unit alone if it has all the lines that it would write.
  const lines = renderServiceUnit(options).split('\n')
  const plainLines = renderServiceUnit({ ...options, backupDirectory: null }).split('\n')
  t.ok(plainLines.every(line => lines.includes(line)))
})

t.test("only reserved domains use Caddy's own authority", async t => {
  for (const domain of ['localhost', 'a.internal', 'a.home.arpa']) t.match(renderSite(domain, 8080), 'tls internal')
  for (const domain of ['example.com', 'a.contest']) t.notMatch(renderSite(domain, 8080), 'tls internal')
})

t.test('reverting an installation restores the files that it changed, and removes those that it added', async t => {
  const directory = createTempDirectory()
  const readFiles = () =>
    Object.fromEntries(readdirSync(directory).map(name => [name, readFileSync(`${directory}/${name}`, 'utf8')]))
  writeFileSync(`${directory}/config`, 'größe')
  symlinkSync('config', `${directory}/link`)
  const changes = new ConfigChanges()

  await changes.write(`${directory}/config`, 'größe', 0o644)
  t.ok(changes.isEmpty, 'the same text is no change')

  changes.append(`${directory}/config`, ' and more')
  await changes.write(`${directory}/link`, 'replaced', 0o644)
  await changes.write(`${directory}/site`, 'added', 0o644)
  t.strictSame(readFiles(), { config: 'replaced', link: 'replaced', site: 'added' })

  await changes.revert()
  t.strictSame(readFiles(), { config: 'größe', link: 'größe' })
  t.ok(lstatSync(`${directory}/link`).isSymbolicLink())
})

t.test('reverting an installation brings back the destination that --backup-to off made the shop forget', async t => {
  const directory = createTempDirectory()
  const option = { backupTo: '/mnt/backups', endpoint: '', region: '' }
  await saveBackupOption(directory, option)
  const changes = new ConfigChanges()

  await protectSavedBackupOption(directory, changes)
  await forgetBackupOption(directory)
  await changes.revert()
  t.strictSame(await readSavedBackupOption(directory), option)
})

t.test('reverting an installation forgets a destination that only the failed service had', async t => {
  const directory = createTempDirectory()
  const changes = new ConfigChanges()

  await protectSavedBackupOption(directory, changes)
  await saveBackupOption(directory, { backupTo: '/mnt/backups', endpoint: '', region: '' })
  await changes.revert()
  t.equal(await readSavedBackupOption(directory), null)
})

t.test("an installation that kept the destination is reverted even if the data directory can't be written", async t => {
  const directory = createTempDirectory()
  await saveBackupOption(directory, { backupTo: '/mnt/backups', endpoint: '', region: '' })
  const unit = `${createTempDirectory()}/bazaar.service`
  writeFileSync(unit, 'old')
  const changes = new ConfigChanges()

  await changes.write(unit, 'new', 0o644)
  await protectSavedBackupOption(directory, changes)
  // A directory in place of the temporary file makes writes fail, as a full disk does.
  mkdirSync(`${directory}/backup-to.json.new`)
  await changes.revert()
  t.equal(readFileSync(unit, 'utf8'), 'old')
})
