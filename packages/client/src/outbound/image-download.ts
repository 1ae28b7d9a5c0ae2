import { once } from 'node:events'
import { get as httpGet, type IncomingMessage } from 'node:http'
import { get as httpsGet } from 'node:https'
import {
  BazaarError,
  extractBasicAuth,
  type ImageDownloadCause,
  imageDownloadTimeoutMs,
  maxImageBytes,
} from '@bazaar/contract'
import { createPinnedLookup, resolveGuardedHost } from './address-guard.ts'

/** Enough for a link shortener, a switch to HTTPS and a CDN. More is most likely a loop. */
const maxImageRedirects = 5

const redirectStatuses = new Set([301, 302, 303, 307, 308])
const requestHeaders = { 'user-agent': 'Bazaar', accept: 'image/jpeg,image/png,image/webp,image/gif,*/*;q=0.1' }

export interface ImageDownloadOptions {
  /** Lifts the guard against private addresses. Only for someone at the command line, never for an HTTP request. */
  readonly allowPrivateUrls?: boolean | undefined
  readonly signal?: AbortSignal | undefined
  /** The limit for the whole download, including DNS lookups and redirects. */
  readonly timeoutMs?: number | undefined
  readonly resolveHost?: typeof resolveGuardedHost | undefined
}

/**
 * Downloads a file that is small enough to be stored as an image. The shop checks its content when it stores it.
 *
 * @throws BazaarError `INVALID`, with a message for the seller; or the reason of `signal` if it aborts
 */
export async function downloadImage(url: string, options: ImageDownloadOptions = {}): Promise<Buffer> {
  const { timeoutMs = imageDownloadTimeoutMs } = options
  const timeout = AbortSignal.timeout(timeoutMs)
  const signal = options.signal === undefined ? timeout : AbortSignal.any([timeout, options.signal])
  let target = parseUrl(url)

  try {
    for (let redirects = 0; redirects <= maxImageRedirects; redirects++) {
      const response = await request(target, options, signal)
      const { statusCode = 0, headers } = response
      if (!redirectStatuses.has(statusCode) || headers.location === undefined) return await readBody(response, target)

      response.destroy()
      target = parseUrl(headers.location, target)
    }
  } catch (error) {
    options.signal?.throwIfAborted()
    if (error instanceof BazaarError) throw error
    if (timeout.aborted) {
      throw createError(`${target.host} didn't send the image within ${timeoutMs / 1000} seconds`, 'unreachable')
    }
    throw createNetworkError(error as NodeJS.ErrnoException, target)
  }

  throw createError(`the URL redirects more than ${maxImageRedirects} times`)
}

function parseUrl(text: string, base?: URL): URL {
  const url = URL.parse(text, base?.href)
  if (url?.protocol === 'http:' || url?.protocol === 'https:') return url

  throw createError(
    base === undefined ? 'the URL must start with https:// or http://' : `${base.host} redirects to an invalid URL`,
  )
}

async function request(url: URL, options: ImageDownloadOptions, signal: AbortSignal): Promise<IncomingMessage> {
  const { allowPrivateUrls = false, resolveHost = resolveGuardedHost } = options
  signal.throwIfAborted()

  // A DNS lookup can't be canceled, but the download doesn't have to wait for it.
  const aborted = once(signal, 'abort').then(() => Promise.reject(signal.reason))
  const { all: addresses, privateAddress } = await Promise.race([resolveHost(url.href), aborted])
  if (privateAddress !== undefined && !allowPrivateUrls) {
    throw createError(`${url.hostname} is a private address; use a public URL, or upload the file`, 'private-address')
  }

  const { url: bareUrl, headers: authHeader } = extractBasicAuth(url)
  const headers = { ...requestHeaders, ...authHeader }

  // Without an agent, the request can't reuse a connection that was opened to an address that nobody checked.
  const requestOptions = { headers, signal, agent: false, lookup: createPinnedLookup(addresses) }
  const get = url.protocol === 'https:' ? httpsGet : httpGet
  return new Promise((resolve, reject) => get(bareUrl, requestOptions, resolve).on('error', reject))
}

async function readBody(response: IncomingMessage, { host }: URL): Promise<Buffer> {
  const tooLarge = `the image is larger than ${maxImageBytes / 1024 / 1024} MB; add it in the admin, which shrinks it`

  try {
    if (response.statusCode !== 200) throw createStatusError(response.statusCode, host)
    if (Number(response.headers['content-length']) > maxImageBytes) throw createError(tooLarge, 'too-large')

    const chunks: Buffer[] = []
    let size = 0
    for await (const chunk of response as AsyncIterable<Buffer>) {
      size += chunk.length
      if (size > maxImageBytes) throw createError(tooLarge, 'too-large')
      chunks.push(chunk)
    }

    return Buffer.concat(chunks)
  } finally {
    response.destroy()
  }
}

function createStatusError(status: number | undefined, host: string): BazaarError {
  if (status === 404 || status === 410) {
    return createError(`${host} has no image at this URL (HTTP ${status})`, 'image-missing')
  }
  if (status === 401 || status === 403) {
    return createError(`${host} doesn't allow downloading this image (HTTP ${status})`, 'access-denied')
  }
  return createError(`${host} didn't send the image (HTTP ${status}); try again later`, 'unreachable')
}

function createNetworkError({ code = '' }: NodeJS.ErrnoException, { host, hostname }: URL): BazaarError {
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') {
    return createError(`${hostname} wasn't found; check the URL`, 'unknown-host')
  }
  if (code === 'ECONNRESET') {
    return createError(`${host} closed the connection before the image was complete`, 'unreachable')
  }
  if (/CERT|TLS|SSL|SIGNATURE|EPROTO/.test(code)) return createError(`${host} has no valid HTTPS certificate`)
  return createError(`couldn't connect to ${host}`, 'unreachable')
}

function createError(message: string, cause?: ImageDownloadCause): BazaarError {
  return new BazaarError('INVALID', message, cause && { cause })
}
