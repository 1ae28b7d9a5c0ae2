import { fromInstanceMetadata } from '@smithy/credential-provider-imds'
import { DestinationError } from './destination.ts'
import { roleVariable } from './destination-settings.ts'

/** The SDK's default of one second is too short for an instance that has run out of CPU credits. */
const metadataTimeoutMs = 10_000
const maxMetadataRetries = 2

/** Gets the credentials of the EC2 instance's role, through IMDSv2 only. An SDK client calls this before they expire. */
export async function fetchRoleCredentials(): ReturnType<ReturnType<typeof fromInstanceMetadata>> {
  // Without the variable, the SDK would try EC2's address on any computer.
  if (!process.env[roleVariable]) throw new DestinationError('invalid-settings', `${roleVariable} isn't set`)

  // A provider stops asking for IMDSv2 tokens once one was refused, so each call gets a new provider.
  const options = { ec2MetadataV1Disabled: true, timeout: metadataTimeoutMs, maxRetries: maxMetadataRetries }
  try {
    return await fromInstanceMetadata(options)()
  } catch {
    const problem = "the metadata service has no credentials for this instance's role"
    throw new DestinationError('wrong-key', `${problem}; check in the EC2 console that the instance has a role`)
  }
}
