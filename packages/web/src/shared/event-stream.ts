import { signal } from '@preact/signals'
import { type EventSourceMessage, EventSourceParserStream } from 'eventsource-parser/stream'
import {
  ApiRequestError,
  createUnreachableError,
  delay,
  getAuthHeaders,
  toRelativeUrl,
  trackServerActivity,
} from './api.ts'

type EventsPath = '/events' | '/events?orders' | `/events?after=${number}`

/** A stream that stays silent for this long is considered dead. The frontend sends a heartbeat every 10 seconds. */
const idleTimeoutMs = 25_000
const initialBackoffMs = 100
const maxBackoffMs = 2000

/** How long the streams stay closed for a print dialog that never reports back. */
const maxPrintPauseMs = 10_000

const isPrinting = signal(false)

/** WebKit opens its print dialog only after all requests have ended, so the streams are closed meanwhile. */
export function printPage(): void {
  const resume = () => {
    clearTimeout(timer)
    isPrinting.value = false
  }
  const timer = setTimeout(resume, maxPrintPauseMs)
  addEventListener('afterprint', resume, { once: true })

  isPrinting.value = true
  print()
}

interface EventStreamHandlers {
  /** Called on every connect to load the current state, because events only report later changes. */
  onOpen: () => Promise<void>
  onEvent: (event: EventSourceMessage) => void
  onClose?: () => void
}

/**
 * Subscribes to server-sent events, reconnecting as needed, until the returned function is called.
 * A hidden tab disconnects, because browsers allow only six connections per host.
 * This doesn't use the browser's `EventSource`, which can't send a token.
 */
export function subscribeToEvents(path: EventsPath, handlers: EventStreamHandlers): () => void {
  let subscription = new AbortController()

  const restart = () => {
    subscription.abort()
    subscription = new AbortController()
    if (!document.hidden && !isPrinting.peek()) void streamEvents(path, handlers, subscription.signal)
  }

  document.addEventListener('visibilitychange', restart)
  // This also makes the first connection.
  const unsubscribe = isPrinting.subscribe(restart)

  return () => {
    unsubscribe()
    document.removeEventListener('visibilitychange', restart)
    subscription.abort()
  }
}

async function streamEvents(path: EventsPath, handlers: EventStreamHandlers, stopSignal: AbortSignal): Promise<void> {
  for (let backoffMs = initialBackoffMs; !stopSignal.aborted; backoffMs = Math.min(maxBackoffMs, backoffMs * 2)) {
    const connection = new AbortController()
    const close = () => connection.abort()
    stopSignal.onabort = close
    let idleTimer = setTimeout(close, idleTimeoutMs)
    let isLoading = true

    const onActivity = () => {
      trackServerActivity()
      clearTimeout(idleTimer)
      if (!isLoading) idleTimer = setTimeout(close, idleTimeoutMs)
    }

    try {
      const reader = await connect(path, connection.signal, onActivity)

      // On a slow link, `onOpen` can take minutes. The stream isn't read meanwhile, so it would pass for a dead one.
      clearTimeout(idleTimer)
      await handlers.onOpen()
      isLoading = false
      onActivity()
      backoffMs = initialBackoffMs

      const read = () => reader.read().catch(throwUnreachable)
      for (let result = await read(); !result.done; result = await read()) {
        onActivity()
        handlers.onEvent(result.value)
      }
    } catch (error) {
      // After any error, the stream reconnects, and `onOpen` loads the current state.
      if (!(error instanceof ApiRequestError)) reportError(error)
    }

    clearTimeout(idleTimer)
    close()
    if (!stopSignal.aborted) handlers.onClose?.()
    await delay(backoffMs)
  }
}

function throwUnreachable(): never {
  throw createUnreachableError()
}

async function connect(path: EventsPath, signal: AbortSignal, onComment: () => void) {
  let response = await fetch(toRelativeUrl(path), { headers: getAuthHeaders(), signal }).catch(throwUnreachable)
  // If the token is no longer valid, connect without it. The next API request tells the user that they're signed out.
  if (response.status === 401) response = await fetch(toRelativeUrl(path), { signal }).catch(throwUnreachable)

  const { ok, body } = response
  if (!ok || body === null) throwUnreachable()

  const text = body.pipeThrough(new TextDecoderStream() as ReadableWritablePair<string, Uint8Array<ArrayBuffer>>)
  return text.pipeThrough(new EventSourceParserStream({ onComment })).getReader()
}
