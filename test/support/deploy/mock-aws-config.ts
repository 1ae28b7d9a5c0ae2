/** The port of mock-aws.ts. It's always free, because the mock has its own network namespace. */
export const mockAwsPort = 9000
export const mockAwsUrl = `http://127.0.0.1:${mockAwsPort}`

/** Serves the test repository to clients that have the token. */
export const privateRepositoryUrl = `${mockAwsUrl}/git/repository`

/** The access key of the instance's role. It's the one that `S3Server` accepts. */
export const roleKey = { AccessKeyId: 'test-access-key', SecretAccessKey: 'test/secret+key0123456789' }

/** Stands for the name that CloudFormation gives the stack's bucket. */
export const stackBucket = 'bazaar-backupbucket-1'

/** The id that the metadata service reports. It stays the same across reboots and changes to the user data. */
export const instanceId = 'i-0123456789abcdef0'
