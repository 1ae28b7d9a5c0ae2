/** Returns the Markdown that links the selected text to a pasted URL, or null if the paste is an ordinary one. */
export function createPastedLink(selection: string, pasted: string): string | null {
  const url = pasted.trim()
  const [, before = '', text = '', after = ''] = /^(\s*)(.*?)(\s*)$/s.exec(selection) ?? []

  // Pasting over a URL replaces it, such as to correct a link.
  const isUrl = (candidate: string) => /^(https?:\/\/|mailto:)\S+$/i.test(candidate)
  if (text === '' || text.includes('\n') || isUrl(text) || !isUrl(url)) return null

  const label = text.replaceAll(/[[\]\\]/g, '\\$&')
  const target = url.replaceAll('(', '%28').replaceAll(')', '%29')
  return `${before}[${label}](${target})${after}`
}
