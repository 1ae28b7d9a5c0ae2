import { execFileSync } from 'node:child_process'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { assertDiskIsMounted, rememberDisk } from '../../src/worker/backup-disk.ts'

const skip = process.getuid?.() !== 0 && 'only root can mount a disk'

const mountEmptyDisk = directory => execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', directory])

t.test('an unmounted disk is noticed when its mount point is on a third disk, such as /home', { skip }, async t => {
  const home = createTempDirectory()
  mountEmptyDisk(home)
  t.teardown(() => execFileSync('umount', ['--lazy', home]))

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

t.test("a directory that stays on its disk may lose its backups, even if it isn't a mount point", { skip }, async t => {
  const [data, home] = [createTempDirectory(), createTempDirectory()]
  mountEmptyDisk(home)
  t.teardown(() => execFileSync('umount', ['--lazy', home]))

  const path = join(home, 'shop', 'backups')
  mkdirSync(path, { recursive: true })
  writeFileSync(join(path, 'older.jsonl'), '')
  await rememberDisk(path, data, 'older.jsonl')

  await t.resolves(assertDiskIsMounted(path, data, 'last.jsonl'))
})
