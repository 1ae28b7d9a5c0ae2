/** Safari reads a download's URL only after the user has agreed to save it. */
const objectUrlLifetimeMs = 10 * 60_000

export function downloadBlob(fileName: string, blob: Blob): void {
  const url = URL.createObjectURL(blob)
  Object.assign(document.createElement('a'), { href: url, download: fileName }).click()
  setTimeout(() => URL.revokeObjectURL(url), objectUrlLifetimeMs)
}

export function downloadCsv(fileName: string, csv: string): void {
  downloadBlob(fileName, new Blob([csv], { type: 'text/csv' }))
}
