/** Whether two strings differ by at most `maxEdits` missing, extra, wrong, or swapped letters. */
export function isWithinEditDistance(a: string, b: string, maxEdits: number): boolean {
  if (a === b) return true
  if (maxEdits === 0) return false
  if (a[0] === b[0]) return isWithinEditDistance(a.slice(1), b.slice(1), maxEdits)

  const isSwapped = a[0] === b[1] && a[1] === b[0]
  return (
    isWithinEditDistance(a.slice(1), b.slice(1), maxEdits - 1) ||
    isWithinEditDistance(a.slice(1), b, maxEdits - 1) ||
    isWithinEditDistance(a, b.slice(1), maxEdits - 1) ||
    (isSwapped && isWithinEditDistance(a.slice(2), b.slice(2), maxEdits - 1))
  )
}
