/** What a shop knows of a sign-in link that was created elsewhere. It can't sign anyone in, so it may be public. */
export interface SignInDigest {
  /** The SHA-256 hash of the link's code, in hex. */
  readonly digest: string
  /** In Unix milliseconds. */
  readonly expiresAt: number
}

/** Returns the value of `BAZAAR_SIGN_IN_DIGEST`, such as `9f86…0a08@2026-03-01T12:00:00.000Z`. */
export function formatSignInDigest({ digest, expiresAt }: SignInDigest): string {
  return `${digest}@${new Date(expiresAt).toISOString()}`
}

/** Returns null for an empty text, and throws if it is malformed. */
export function parseSignInDigest(text = ''): SignInDigest | null {
  if (text === '') return null

  const [, digest, time = ''] = /^([0-9a-f]{64})@(\d{4}-\d\d-\d\dT[\d:.]+Z)$/.exec(text) ?? []
  const expiresAt = Date.parse(time)
  if (digest !== undefined && !Number.isNaN(expiresAt)) return { digest, expiresAt }

  // The error leaves out the value, which may be the code itself.
  throw new Error(
    'BAZAAR_SIGN_IN_DIGEST must be a SHA-256 digest in hex, then @, then a time like 2026-03-01T12:00:00Z',
  )
}
