import { type EventSourceMessage, EventSourceParserStream } from 'eventsource-parser/stream'
import { delay, getAuthHeaders, toRelativeUrl, trackServerActivity } from './api.ts'

/** How long a stream may be silent before it counts as dead, in ms: the front-end sends something every 10 s. */
const silenceMaxMs = 25_000
const firstPauseMs = 100
const pauseMaxMs = 2000

interface EventStreamHandlers {
  /** Called for each new connection, to read the current state: events tell only what happens from now on. */
  onOpen: () => Promise<void>
  onEvent: (event: EventSourceMessage) => void
  onClose?: () => void
}

/**
 * Follows server-sent events, reconnecting as needed, until the returned function is called.
 * A hidden tab disconnects, because browsers allow only six connections per host.
 * The browser's own `EventSource` is not used, because it cannot send a token.
 */
export function subscribeToEvents(path: string, follower: EventStreamHandlers): () => void {
  let running = new AbortController()

  const look = () => {
    running.abort()
    running = new AbortController()
    if (!document.hidden) void follow(path, follower, running.signal)
  }

  document.addEventListener('visibilitychange', look)
  look()
  return () => {
    document.removeEventListener('visibilitychange', look)
    running.abort()
  }
}

async function follow(path: string, follower: EventStreamHandlers, stopped: AbortSignal): Promise<void> {
  for (let pause = firstPauseMs; !stopped.aborted; pause = Math.min(pauseMaxMs, pause * 2)) {
    const connection = new AbortController()
    const close = () => connection.abort()
    stopped.onabort = close
    let silence = setTimeout(close, silenceMaxMs)

    const heard = () => {
      trackServerActivity(true)
      clearTimeout(silence)
      silence = setTimeout(close, silenceMaxMs)
    }

    try {
      const events = await connect(path, connection.signal, heard)
      await follower.onOpen()
      pause = firstPauseMs

      for (let next = await events.read(); !next.done; next = await events.read()) {
        heard()
        follower.onEvent(next.value)
      }
    } catch {
      // The error does not matter: the page connects again, and `onOpen` then reads the current state.
    }

    clearTimeout(silence)
    close()
    if (!stopped.aborted) follower.onClose?.()
    await delay(pause)
  }
}

async function connect(path: string, signal: AbortSignal, onComment: () => void) {
  const first = await fetch(toRelativeUrl(path), { headers: getAuthHeaders(), signal })
  // If the token is no longer valid, connects again without a token. The next API request reports the sign-out to the user.
  const { ok, status, body } = first.status === 401 ? await fetch(toRelativeUrl(path), { signal }) : first
  if (!ok || body === null) throw new Error(`answered ${status}`)

  const text = body.pipeThrough(new TextDecoderStream() as ReadableWritablePair<string, Uint8Array<ArrayBuffer>>)
  return text.pipeThrough(new EventSourceParserStream({ onComment })).getReader()
}
