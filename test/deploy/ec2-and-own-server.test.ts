// Both deployments are in one test file, so that their Debian image is built only once.
import t from 'tap'
import { type BaseImage, buildBaseImage, findMissingPrerequisite } from '../support/deploy/base-image.ts'
import { createInstanceDirectory, getInstanceSkipReason } from '../support/deploy/mock-ec2-instance.ts'
import { s3SkipReason } from '../support/s3-server.ts'
import { isSoak } from '../support/soak.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { getWalkthroughSkipReason } from './aws-walkthrough.ts'
import { testEc2Instance } from './ec2-instance.ts'
import { testOwnServer } from './own-server.ts'

const directory = createInstanceDirectory()
const skip = getInstanceSkipReason()
if (skip === null) await buildBaseImage(directory).then(testDeployments, handleImageError)
else t.pass('deployments', { skip })

async function testDeployments(image: BaseImage): Promise<void> {
  // A soak checks the instance's speed goals, so there the deployments take turns.
  t.jobs = isSoak ? 1 : 2

  t.test('deploying to an EC2 instance', { skip: (await getWalkthroughSkipReason()) ?? s3SkipReason }, t =>
    testEc2Instance(t, image, createTempDirectory({ parent: directory, prefix: 'instance-' })),
  )

  const skipServer = s3SkipReason || (!image.hasCaddy && 'needs a release that packages Caddy')
  t.test('installing on your own server', { skip: skipServer }, t =>
    testOwnServer(t, image, createTempDirectory({ parent: directory, prefix: 'server-' })),
  )
}

function handleImageError(error: Error): void {
  const skip = findMissingPrerequisite(error)
  if (skip === null || process.env.CI === 'true') throw error
  t.pass('deployments', { skip })
}
