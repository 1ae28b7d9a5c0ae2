import { decodeOrKeep } from './text.ts'

// People paste passwords into URLs without percent-encoding them. These functions recover such a password where that's
// unambiguous, and keep it out of messages either way.

/** Tells the user how to write a URL whose credentials can't be recovered. */
export const urlEncodingAdvice =
  'in the user name and password, write / ? # @ % \\ as %2F %3F %23 %40 %25 %5C; after the host, write @ as %40'

/** Splits a URL the way that parsers do: the scheme, the authority (credentials, host and port), and the rest. */
const urlPartsPattern = /^(https?:\/\/)([^/?#\\]*)(.*)$/is

/** Matches one percent-encoded UTF-8 character. */
const encodedCharacterPattern = /%[0-7][\da-f]|%[cd][\da-f]%\w\w|%e[\da-f](?:%\w\w){2}|%f[0-4](?:%\w\w){3}/gi

/** Hides everything that could be a password, even in text that isn't a valid URL. */
export function redactUrl(text: string): string {
  return text.replace(/^([a-z][a-z\d+]*:\/\/)?.*@/is, '$1***@')
}

/**
 * Parses an HTTP or HTTPS URL whose credentials may lack percent-encoding. Returns null if it's invalid, or if it's
 * unclear where the password ends: a wrong guess would send requests to another host.
 */
export function parseUrlWithCredentials(text: string): URL | null {
  const [, scheme, authority = '', rest = ''] = urlPartsPattern.exec(text.trim()) ?? []
  if (scheme === undefined) return URL.parse(text)

  const asWritten = URL.parse(text)
  const mayBeCutShort = authority.includes(':') && rest.includes('@')
  if (!mayBeCutShort || (asWritten !== null && !isPasswordMisread(asWritten))) {
    const hostStart = authority.lastIndexOf('@') + 1
    return buildUrl(scheme, authority.slice(0, Math.max(0, hostStart - 1)), authority.slice(hostStart) + rest)
  }

  // With a second reading, such as the host `erp` in `http://erp:8080/a@b`, only the user knows which is right.
  const [credentials = '', hostAndPath = '', ...others] = (authority + rest).split('@')
  const isUnambiguous = others.length === 0 && (asWritten === null || rest.startsWith('#'))
  return isUnambiguous ? buildUrl(scheme, credentials, hostAndPath) : null
}

/**
 * Whether a `/`, `?` or `#` in the password seems to have made the parser take part of the credentials for the host.
 */
export function isPasswordMisread({ hostname, pathname, search, hash }: URL): boolean {
  const isQualifiedHost = /[.:]|^localhost$/.test(hostname)
  return hash.includes('@') || (!isQualifiedHost && (pathname + search).includes('@'))
}

/**
 * Moves a URL's credentials into an `Authorization` header. Node would do that itself, but it throws if the password
 * has a `%` that doesn't encode anything.
 */
export function extractBasicAuth(source: string | URL): { url: URL; headers: { authorization?: string } } {
  const url = new URL(source)
  if (url.username === '' && url.password === '') return { url, headers: {} }

  const credentials = `${url.username}:${url.password}`.replace(encodedCharacterPattern, decodeOrKeep)
  url.username = ''
  url.password = ''

  return { url, headers: { authorization: `Basic ${Buffer.from(credentials).toString('base64')}` } }
}

function buildUrl(scheme: string, credentials: string, hostAndPath: string): URL | null {
  const url = URL.parse(scheme + hostAndPath)
  if (url === null) return null

  const [user = '', ...passwordParts] = credentials.split(':')
  url.username = encodeURIComponent(decodeOrKeep(user))
  url.password = encodeURIComponent(decodeOrKeep(passwordParts.join(':')))
  return url
}
