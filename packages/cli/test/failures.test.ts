import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readFileSync, statSync, symlinkSync, writeFileSync, writeSync } from 'node:fs'
import { createServer } from 'node:http'
import { getOrCreateAdminToken, maxLogFileBytes } from '@bazaar/cluster'
import { BazaarError } from '@bazaar/contract'
import { readReplaceableJsonFile } from '@bazaar/data-directory'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { describeFailedUpgrade } from '../src/commands/upgrade.ts'
import { createImportTarget } from '../src/products/import-target.ts'
import { rotateDetachedLog } from '../src/startup/detach.ts'

t.test('a failed upgrade says that the shop is open only if it is', async t => {
  const responses = [
    [200, {}],
    [503, new BazaarError('NO_QUORUM', 'no catalog is ready').toBody()],
  ]
  const server = createServer((_, response) => {
    const [status, body] = responses.shift()
    response.writeHead(status, { connection: 'close', 'content-type': 'application/json' }).end(JSON.stringify(body))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${server.address().port}`

  t.match(await describeFailedUpgrade(url), /^the shop is still open/)
  t.match(await describeFailedUpgrade(url), /isn't taking orders \(no catalog is ready\)/)
  await once(server.close(), 'close')
  t.match(await describeFailedUpgrade(url), /isn't taking orders \(it doesn't respond\)/)
})

t.test('up.log is rotated once it is full, while the shop has it open', async t => {
  const directory = createTempDirectory()
  const path = `${directory}/logs/up.log`
  mkdirSync(`${directory}/logs`)
  const output = openSync(path, 'a')
  for (const text of ['x'.repeat(maxLogFileBytes - 1), '\n', 'new\n']) {
    rotateDetachedLog(directory)
    writeSync(output, text)
  }
  closeSync(output)

  t.same([statSync(`${path}.1`).size, readFileSync(path, 'utf8')], [maxLogFileBytes, 'new\n'])
})

t.test("a file that can't be read doesn't count as missing", async t => {
  const directory = createTempDirectory()
  symlinkSync('admin-token', `${directory}/admin-token`)
  await t.rejects(getOrCreateAdminToken(directory), { code: 'ELOOP' })
  await t.rejects(readReplaceableJsonFile(`${directory}/admin-token`, {}), /cannot be read/)

  writeFileSync(`${directory}/damaged.json`, '{')
  t.equal(await readReplaceableJsonFile(`${directory}/damaged.json`, 'default'), 'default')
})

t.test('an import takes only a 404 for a missing image', async t => {
  const hasImage = (status: number) =>
    createImportTarget({ requester: { send: async () => ({ status }) } }, {}).hasImage('a')
  t.same([await hasImage(200), await hasImage(404)], [true, false])
  await t.rejects(hasImage(503), /responded with 503/)
})
