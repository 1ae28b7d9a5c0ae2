/** Where `cloud.ts` listens, in its own network, so any port is free. */
export const mockAwsPort = 9000
export const mockAwsUrl = `http://127.0.0.1:${mockAwsPort}`

/** Where the repository is for who has the token. */
export const privateRepositoryUrl = `${mockAwsUrl}/git/repository`

/** What the metadata service says; a machine keeps it however often it is restarted and its user-data changes. */
export const instanceId = 'i-0123456789abcdef0'
