import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { isClassroomShop, openClassroomFile } from '../src/classroom-file.ts'

t.test("a lesson's directory is recognized before its first customer, and keeps its secret", async t => {
  const directory = createTempDirectory()
  const { secret } = (await openClassroomFile(directory)).data

  t.ok(isClassroomShop(directory))
  t.equal((await openClassroomFile(directory)).data.secret, secret)
})

t.test('a file that a power failure has left empty is replaced', async t => {
  const directory = createTempDirectory()
  writeFileSync(join(directory, 'class.json'), '')
  const file = await openClassroomFile(directory)
  t.equal(file.data.customers, 0)

  const saves = Array.from({ length: 30 }, () => {
    file.data.customers++
    return file.save()
  })
  await Promise.all(saves)
  t.strictSame((await openClassroomFile(directory)).data, { secret: file.data.secret, customers: 30 })
})
