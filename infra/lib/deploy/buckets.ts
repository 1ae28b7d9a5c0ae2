/** The requests to S3 that `bazaar deploy` makes with the user's credentials. */
import * as s3 from '@aws-sdk/client-s3'
import type { AwsClient } from './aws-client.ts'
import { DeployError } from './error.ts'
import { readAllPages } from './pages.ts'

/** CloudFormation starts a bucket's name with the stack's, but shortens a long one. This much of it always stays. */
const keptNameLength = 10

/** Throws if the bucket doesn't exist. Other errors are left to the instance, whose role may have other permissions. */
export async function assertBucketExists(aws: AwsClient, Bucket: string): Promise<void> {
  await createClient(aws)
    .send(new s3.ListObjectsV2Command({ Bucket, MaxKeys: 1 }))
    .catch(({ name }: Error) => {
      if (name === 'NoSuchBucket') throw new DeployError(`Amazon S3 has no bucket named ${Bucket}: check the name`)
    })
}

/** Lists the buckets that stacks of this name have created in the region, also those of stacks that are gone. */
export async function listStackBuckets(aws: AwsClient, stackName: string): Promise<string[]> {
  const client = createClient(aws)
  const request = { BucketRegion: aws.region, Prefix: stackName.toLowerCase().slice(0, keptNameLength) }
  const buckets = await readAllPages(s3.paginateListBuckets({ client }, request), page => page.Buckets)

  const names: string[] = []
  for (const { Name: Bucket = '' } of buckets) {
    const { TagSet = [] } = await client.send(new s3.GetBucketTaggingCommand({ Bucket })).catch((error: Error) => {
      if (error.name !== 'NoSuchTagSet') throw error
      return { TagSet: [] }
    })
    if (TagSet.some(({ Key, Value }) => Key === 'bazaar:stack' && Value === stackName)) names.push(Bucket)
  }

  return names
}

/** Deletes a bucket with every version of its files. */
export async function deleteBucket(aws: AwsClient, Bucket: string): Promise<void> {
  const client = createClient(aws)

  // A page has at most 1,000 entries, which is also how many one request may delete.
  let page: s3.ListObjectVersionsCommandOutput
  do {
    page = await client.send(new s3.ListObjectVersionsCommand({ Bucket }))
    const entries = [...(page.Versions ?? []), ...(page.DeleteMarkers ?? [])]
    if (entries.length === 0) break

    const Objects = entries.map(({ Key, VersionId }) => ({ Key, VersionId }))
    const { Errors = [] } = await client.send(new s3.DeleteObjectsCommand({ Bucket, Delete: { Objects, Quiet: true } }))
    const [failure] = Errors
    if (failure !== undefined) throw new DeployError(`can't delete ${failure.Key}: ${failure.Message}`)
  } while (page.IsTruncated)

  await client.send(new s3.DeleteBucketCommand({ Bucket }))
}

function createClient(aws: AwsClient): s3.S3Client {
  return new s3.S3Client(aws.getSharedConfig())
}
