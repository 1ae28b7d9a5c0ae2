/**
 * Notes on a call's error that the call may have changed something. A signal's reason belongs to the caller, and other
 * calls may throw it too, so it keeps its message.
 */
export function markOutcomeUnknown(error: unknown, signal: AbortSignal | undefined): unknown {
  if (!(error instanceof Error) || isOutcomeUnknown(error)) return error

  Reflect.set(error, 'isOutcomeUnknown', true)
  if (error !== signal?.reason) error.message += ' (the change may have happened, or still may)'
  return error
}

function isOutcomeUnknown(error: Error): boolean {
  return 'isOutcomeUnknown' in error && error.isOutcomeUnknown === true
}
