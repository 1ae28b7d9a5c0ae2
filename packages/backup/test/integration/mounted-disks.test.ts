import { execFileSync } from 'node:child_process'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { mountSmallDisk, withoutRoot as skip } from '../../../../test/support/small-disk.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { assertDiskIsMounted, rememberDisk } from '../../src/worker/backup-disk.ts'

const mountEmptyDisk = directory => execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', directory])

t.test('an unmounted disk is noticed when its mount point is on a third disk, such as /home', { skip }, async t => {
  const home = mountSmallDisk(t)
  const mountPoint = join(home, 'usb')
  const link = join(createTempDirectory(), 'backups')
  mkdirSync(mountPoint)
  symlinkSync(mountPoint, link)

  for (const path of [mountPoint, join(mountPoint, 'shop', 'backups'), link]) {
    const data = createTempDirectory()
    const check = () => assertDiskIsMounted(path, data, 'last.jsonl')

    mountEmptyDisk(mountPoint)
    mkdirSync(path, { recursive: true })
    writeFileSync(join(path, 'last.jsonl'), '')
    await rememberDisk(path, data, 'last.jsonl')

    execFileSync('umount', [mountPoint])
    await t.rejects(check(), {
      message: `${path} was on another disk, but is now on the disk of ${home} and lacks the last backup`,
    })

    mountEmptyDisk(mountPoint)
    await t.resolves(check(), 'an empty disk, as after a swap')
    execFileSync('umount', [mountPoint])
  }
})

t.test("a deleted backup on a third disk isn't mistaken for an unmount", { skip }, async t => {
  const [data, home] = [createTempDirectory(), mountSmallDisk(t)]
  const path = join(home, 'shop', 'backups')
  mkdirSync(path, { recursive: true })
  writeFileSync(join(path, 'older.jsonl'), '')
  await rememberDisk(path, data, 'older.jsonl')

  await t.resolves(assertDiskIsMounted(path, data, 'last.jsonl'))
})
