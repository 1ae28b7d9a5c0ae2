import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { PostgresServer } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { assertShape } from '../support/assert-shape.ts'
import { buyOneUnit } from '../support/buyers.ts'
import { findMissingPrograms } from '../support/exec.ts'
import { postgresSkipReason } from '../support/postgres.ts'
import { S3Server, s3SkipReason } from '../support/s3-server.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const shop = new TestShop(t)
shop.environment.BAZAAR_REPLICAS = '1'
const pathOf = (name: string): string => join(shop.directory, name)

// The clock was wrong when the older backup was made.
const olderName = 'bazaar-aaaaaaaaaaaa-000007-20990101T030000Z.jsonl'
const newestName = 'bazaar-aaaaaaaaaaaa-000008-20260131T030000Z.jsonl'
const renumberedName = 'bazaar-aaaaaaaaaaaa-000001-20260202T030000Z.jsonl'
const otherShopName = 'bazaar-bbbbbbbbbbbb-000001-20260201T030000Z.jsonl'

await shop.up()
await shop.runOrThrow('hooks', 'add', `${shop.url}/private-path`, '--yes')
for (const name of [olderName, newestName]) {
  await buyOneUnit(shop.url)
  await shop.runOrThrow('backup', name)
}
await shop.runOrThrow('down')

const ownerToken = shop.adminToken
const older = readFileSync(pathOf(olderName))
const newest = readFileSync(pathOf(newestName))
const bothBackups = { [olderName]: older, [newestName]: newest }

function fillDirectory(directory: string, files: Record<string, Buffer | string>): void {
  mkdirSync(directory, { recursive: true })
  for (const [name, content] of Object.entries(files)) writeFileSync(join(directory, name), content)
}

/** Runs `restore` on a terminal, and types each answer once its question has appeared. */
async function restoreOnTerminal(args: string, answers: [question: string, keys: string][]) {
  const command = `exec '${shop.repoDirectory}/bin/bazaar' restore ${args} --replicas 1`
  const { PATH, HOME } = process.env
  const terminal = spawn('script', ['-qec', command, '/dev/null'], { cwd: shop.directory, env: { PATH, HOME } })
  const closed = once(terminal, 'close')

  let screen = ''
  terminal.stdout.on('data', chunk => (screen += chunk))

  try {
    let position = 0
    for (const [question, keys] of answers) {
      await waitFor(`the question "${question}"`, () => screen.includes(question, position))
      position = screen.length
      terminal.stdin.write(keys)
    }

    const [status] = await closed
    return { status, screen }
  } finally {
    terminal.kill()
  }
}

t.test('a directory yields its newest backup, as documented', async t => {
  fillDirectory(pathOf('nightly'), { ...bothBackups, 'notes.txt': '' })
  shop.dataDirectory = pathOf('trial')
  const output = await shop.runDocCommands('docs/operations/restore.md', '## Try a backup', {
    '/mnt/backups': 'nightly',
  })
  await shop.runOrThrow('down')

  t.match(output, /^used the backup from 2026-01-31 03:00 UTC: \S+\nadded no changes.*\nrestored 2 orders/)
  t.match(output, /secrets are locked without the old owner's token; add your webhooks again.*starts paused/s)
  t.match(output, 'ran with --backup-to, pass that option again')
})

t.test("a directory's newest backup is refused if it's incomplete, and the one before it is named", async t => {
  for (const length of [0, newest.length >> 1]) {
    fillDirectory(pathOf('cut'), { ...bothBackups, [newestName]: newest.subarray(0, length) })
    const { status, stderr } = await shop.run('restore', 'cut', '--data', 'failed/data')

    t.equal(status, 2)
    t.match(stderr, new RegExp(`nothing was restored\n.*Run the same command with:\n  \\S+/cut/${olderName}\n`))
    t.notOk(existsSync(pathOf('failed')))
  }
})

t.test('a bucket', { skip: s3SkipReason }, async t => {
  const server = await S3Server.start()
  t.teardown(() => server.stop())
  Object.assign(shop.environment, server.env)

  const url = `s3://${server.bucket}`
  const damaged = Buffer.from(newest).fill('#', newest.length >> 1, (newest.length >> 1) + 1)
  fillDirectory(join(server.bucketDirectory, 'shop'), { ...bothBackups, 'by-hand.copy': older })
  fillDirectory(join(server.bucketDirectory, 'damaged'), { ...bothBackups, [newestName]: damaged })
  fillDirectory(join(server.bucketDirectory, 'shared'), { ...bothBackups, [otherShopName]: older })
  fillDirectory(join(server.bucketDirectory, 'merged'), { ...bothBackups, [renumberedName]: newest })

  await t.test('a failure says what to do, and leaves nothing behind', async t => {
    const previous = `Run the same command with:\n  ${url}/damaged/${olderName}\n`
    const cases: [args: string[], stderr: RegExp | string][] = [
      [[`${url}/damaged`], previous],
      [[`${url}/damaged/${newestName}`, '--since', '2020-01-01'], previous],
      [[`${url}/shared`], new RegExp(`has backups of 2 shops:.*${newestName}.*${otherShopName}`, 's')],
      [[`${url}/merged`], new RegExp(`dates disagree.*merged/${newestName}.*merged/${renumberedName}`, 's')],
      [[`${url}/typo`], /^bazaar: there are no nightly backups in s3:\/\/shop-backups\/typo;/],
      [['s3://typo'], /^bazaar: \S+ has no bucket named typo;/],
    ]

    for (const [args, stderr] of cases) {
      const result = await shop.run('restore', ...args, '--data', 'failed/data')
      t.match(result.stderr, stderr, args.join(' '))
      t.not(result.status, 0)
      t.notOk(existsSync(pathOf('failed')))
    }
  })

  await t.test("a named file can be archived, and a token that doesn't fit isn't saved", async t => {
    shop.environment.ADMIN_TOKEN = 'not-the-token-of-the-old-owner'
    const output = await shop.runOrThrow(
      'restore',
      `${url}/shop/by-hand.copy`,
      '--since',
      '2020-01-01',
      '--data',
      'named',
    )

    t.match(output, /^restored 1 order .*orders archived: 0.*the token in ADMIN_TOKEN doesn't unlock/s)
    t.match(output, "ADMIN_TOKEN wasn't saved; set it whenever you start the shop")
    t.notMatch(readdirSync(pathOf('named')).join(), /admin-token|restoring/)
  })

  await t.test('a backup goes into a database', { skip: postgresSkipReason }, async t => {
    const postgres = await PostgresServer.create()
    t.teardown(() => postgres.destroy())

    shop.environment.ADMIN_TOKEN = ownerToken
    const output = await shop.runOrThrow('restore', `${url}/shop/`, '--database', postgres.url, '--data', 'on-database')

    t.match(output, /restored 2 orders .* to the database/)
    t.equal(readFileSync(pathOf('on-database/admin-token'), 'utf8').trim(), ownerToken)
  })

  const skip = findMissingPrograms('script').length > 0 && 'needs script from util-linux'
  await t.test('a terminal prompts for the key, the shop and the token, and shows no secret', { skip }, async t => {
    const firstAnswers: [string, string][] = [
      ['Endpoint', ` ${server.endpoint}/${server.bucket} \r`],
      ['Access key ID', `${server.accessKeyId}\r`],
      ['Secret access key', `${server.secretAccessKey}\r`],
      ['Which shop', '1\r'],
    ]
    const restore = (...tokenAnswers: string[]) =>
      restoreOnTerminal(`${url}/shared --data prompted`, [
        ...firstAnswers,
        ...tokenAnswers.map((keys): [string, string] => ['press Enter to skip', keys]),
      ])

    const ctrlC = '\x03'
    assertShape(t, await restore(ctrlC), { status: 1, screen: /interrupted/ })
    t.notOk(existsSync(pathOf('prompted')))

    const { status, screen } = await restore('a-wrong-token\r', `${ownerToken}\r`)
    t.equal(status, 0)
    t.match(screen, /doesn't unlock this backup.*restored 2 orders.*token unlocks the shop's secrets/s)
    for (const secret of [server.secretAccessKey, ownerToken]) t.notOk(screen.includes(secret))
    t.equal(statSync(pathOf('prompted/admin-token')).mode & 0o777, 0o600)

    shop.environment.ADMIN_TOKEN = ''
    shop.dataDirectory = pathOf('prompted')
    await shop.up()
    await waitFor('the webhook is unlocked', async () => (await shop.runOrThrow('hooks')).includes('private-path'))
  })
})
