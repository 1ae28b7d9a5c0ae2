import { rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { recordPaths } from '@bazaar/contract'
import { localFilePath, unconfirmedLocation } from '@bazaar/data-directory'
import t from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { PauseGuard } from '../../src/records/pause-guard.ts'
import { FakeRecords } from '../fixtures/fake-records.ts'

/** `start` runs the same data at a location, as after a restart or a copy. */
function createShop() {
  const records = new FakeRecords()
  const dataDirectory = createTempDirectory()

  const start = async (location: string, { hasIntegrations = true } = {}) => {
    records.location = location
    const guard = new PauseGuard({ records, dataDirectory, hasIntegrations: async () => hasIntegrations })
    await guard.load()
    await guard.saveLocationIfNew()
    return guard
  }

  return { records, start, locationFile: localFilePath(dataDirectory, 'location') }
}

t.test('a copy stays paused across restarts until it is confirmed', async t => {
  const { records, start } = createShop()
  await records.write((await start('here')).createLocationWrites())
  t.notOk((await start('here')).isPaused)
  t.ok((await start('there')).isPaused)

  const copy = await start('there')
  t.ok(copy.isPaused)
  await copy.confirm()
  t.notOk(copy.isPaused)
  t.equal(records.get(recordPaths.location)?.value, 'there')
})

t.test('a copy without records is paused too, and neither an import nor a confirmation gets that wrong', async t => {
  const { records, start } = createShop()
  await start('here')

  const copy = await start('there')
  t.ok(copy.isPaused)
  assertShape(t, copy.createLocationWrites(), [{ value: 'here', ifVersion: 0 }])

  await copy.confirm()
  t.notOk((await start('there')).isPaused)
  t.ok(records.isEmpty, 'the shop can still be rolled back')
})

t.test('a copy with nothing to pause becomes the real shop', async t => {
  const { start } = createShop()
  await start('here')
  t.notOk((await start('there', { hasIntegrations: false })).isPaused)
  t.notOk((await start('there')).isPaused, 'a store that is added later works')
})

t.test('files that are marked as a copy pause the shop at once', async t => {
  const guard = await createShop().start('here')
  await guard.markAsCopy()
  t.ok(guard.isPaused)
  assertShape(t, guard.createLocationWrites(), [{ value: unconfirmedLocation }])
})

t.test('no location is saved while the replicas run an older release', async t => {
  const { records, start } = createShop()
  const guard = await start('')
  t.notOk(guard.isPaused)
  t.throws(() => guard.createLocationWrites(), { reason: 'UPGRADING' })

  records.location = 'here'
  assertShape(t, guard.createLocationWrites(), [{ value: 'here' }])
})

t.test("a damaged location file pauses the shop, but one that can't be read decides nothing", async t => {
  const { records, start, locationFile } = createShop()
  writeFileSync(locationFile, 'garbage')
  t.ok((await start('here')).isPaused)

  rmSync(locationFile)
  symlinkSync(locationFile, locationFile)
  await t.rejects(start('here'), { message: /ELOOP/ })

  await records.write([{ path: recordPaths.location, value: 'here' }])
  t.notOk((await start('here')).isPaused, 'with a record, the file is not needed')
})
