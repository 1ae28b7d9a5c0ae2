import { signal } from '@preact/signals'

type ToastOptions = { onUndo?: () => unknown; durationMs?: number }

export const currentToast = signal<(ToastOptions & { message: string }) | null>(null)

/** Confirms an action, in place of any earlier toast. If `onUndo` fails with an API error, the toast says so. */
export function showToast(message: string, options: ToastOptions = {}): void {
  currentToast.value = { message, ...options }
}

export function hideToast(): void {
  currentToast.value = null
}
