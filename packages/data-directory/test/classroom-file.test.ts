import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { isClassroomShop, openClassroomFile } from '../src/classroom-file.ts'

t.test("a lesson's directory is recognized before its first customer, and keeps its secret", async t => {
  const directory = createTempDirectory()
  const { secret } = openClassroomFile(directory).data

  t.ok(isClassroomShop(directory))
  t.equal(openClassroomFile(directory).data.secret, secret)
})
