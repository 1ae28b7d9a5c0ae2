import { cpSync, existsSync, mkdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { assertDiskIsMounted, rememberDisk } from '../src/worker/backup-disk.ts'

const otherDisk = '/dev/shm'
const hasOtherDisk = existsSync(otherDisk) && statSync(otherDisk).dev !== statSync(createTempDirectory()).dev
const skip = !hasOtherDisk && 'needs a second file system'

/** Mounting takes root, so a link leads to the other disk. */
async function backUpToOtherDisk() {
  const root = createTempDirectory()
  const [data, mountPoint] = [join(root, 'data'), join(root, 'disk')]
  const path = join(mountPoint, 'backups')
  mkdirSync(data)
  symlinkSync(createTempDirectory({ parent: otherDisk }), mountPoint)
  mkdirSync(path)
  writeFileSync(join(path, 'first.jsonl'), '')
  await rememberDisk(path, data, 'first.jsonl')

  const unmount = () => {
    rmSync(mountPoint)
    mkdirSync(mountPoint)
  }
  const check = (dataDirectory = data, directory = path) =>
    assertDiskIsMounted(directory, dataDirectory, 'last.jsonl').then(
      () => 'accepted',
      error => error.message,
    )
  return { root, data, path, unmount, check, savedFile: join(data, 'backup-disk.json') }
}

t.test("an unmounted disk is refused until the owner accepts the data's disk", { skip }, async t => {
  const { data, path, unmount, check, savedFile } = await backUpToOtherDisk()
  t.equal(await check(), 'accepted', 'an empty disk, as after a swap')

  unmount()
  const problem = `${path} was on another disk, but is now on the data directory's disk and lacks the last backup`
  const refusal = `${problem}; mount the backup disk, or, to back up here from now on, run: rm ${savedFile}`
  t.equal(await check(), refusal)

  await rememberDisk(path, data, 'first.jsonl')
  t.equal(await check(), refusal, 'after changes that were sent just before the disk was unmounted')

  mkdirSync(path)
  writeFileSync(join(path, 'older.jsonl'), '')
  t.equal(await check(), refusal, 'with a backup that the mount had hidden')

  writeFileSync(savedFile, '{')
  t.match(await check(), /backup-disk\.json cannot be read/)

  rmSync(savedFile)
  t.equal(await check(), 'accepted')
  await rememberDisk(path, data, 'older.jsonl')
  t.equal(await check(), 'accepted', "a directory that was on the data's disk before")

  const movedTo = createTempDirectory({ parent: otherDisk })
  cpSync(path, movedTo, { recursive: true })
  rmSync(path, { recursive: true })
  symlinkSync(movedTo, path)
  await rememberDisk(path, data, 'older.jsonl')
  rmSync(path)
  t.equal(await check(), refusal, 'after the backups have moved to another disk, which is then unmounted')
})

t.test("the data's disk is accepted for moved backups, another path, or a copied shop", { skip }, async t => {
  const { root, data, path, unmount, check } = await backUpToOtherDisk()
  unmount()
  t.equal(await check(data, join(root, 'elsewhere')), 'accepted')

  cpSync(data, join(root, 'copy'), { recursive: true })
  t.equal(await check(join(root, 'copy')), 'accepted')

  mkdirSync(path)
  writeFileSync(join(path, 'last.jsonl'), '')
  t.equal(await check(), 'accepted')
})
