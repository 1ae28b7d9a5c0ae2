import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import {
  type BackupDestination,
  type DestinationConfig,
  DestinationError,
  type DestinationOptions,
} from './destination.ts'
import { DirectoryDestination } from './directory-destination.ts'

/** Loads the AWS SDK only for a bucket. It doesn't check that the destination works, which `checkDestination` does. */
export async function openDestination(
  config: DestinationConfig,
  options: DestinationOptions = {},
): Promise<BackupDestination> {
  if (config.kind === 'directory') return new DirectoryDestination(config.path)

  const { S3Destination } = await import('./s3-destination.ts')
  return S3Destination.open(config, options)
}

/** Writes, reads, lists and deletes a small file, as a nightly backup will. Throws `DestinationError` if it can't. */
export async function checkDestination(destination: BackupDestination, { mustDelete = true } = {}): Promise<void> {
  const name = `bazaar-test-${randomBytes(6).toString('hex')}.txt`
  const content = Buffer.from('Bazaar wrote this file to test its access. You can delete it.\n')
  await destination.put(name, Readable.from([content]))

  try {
    const isListed = (await destination.list()).some(file => file.name === name)
    if (!isListed || !(await hasContent(destination.get(name), content))) {
      const problem = `${destination.describe()} accepted a test file but didn't return it`
      const message = `${problem}; check that the endpoint is your provider's S3 endpoint`
      throw new DestinationError('other', message, { field: 'endpoint' })
    }
  } catch (error) {
    await destination.delete(name).catch(() => {})
    throw error
  }

  await destination.delete(name).catch(error => {
    if (mustDelete) throw error
  })
}

async function hasContent(chunks: AsyncIterable<Buffer>, expected: Buffer): Promise<boolean> {
  let received = Buffer.alloc(0)
  for await (const chunk of chunks) {
    received = Buffer.concat([received, chunk])
    if (received.length > expected.length) break
  }

  return received.equals(expected)
}
