/** What a 503 adds to its message, after a semicolon, if the write may still happen. */
export function formatRetryAdvice(key: string, { isOrder }: { isOrder: boolean }): string {
  const outcome = isOrder ? 'the order may still be placed' : 'the request may still take effect'
  return `${outcome}, so retry only with the header "Idempotency-Key: ${key}"`
}

/** Someone who runs a command or an import can't send a header, so they get a message without that advice. */
export function removeRetryAdvice(message: string): string {
  return message.replace(/; [^;]+"Idempotency-Key: \S+"/, '')
}
