/** Matches what may be one of WordPress's shortcodes, such as `[vc_column width="1/2"]` or `[/vc_column]`. */
const tagPattern = /\[(\/?)([a-z][\w-]*)(\s[^[\]]*|\/)?\]/gi

/** The shortcodes whose content is encoded HTML or a script. */
const encodedContentPattern = /\[(?:vc_raw_html|vc_raw_js|fusion_code)\b[^[\]]*\][^[]*/g

/** The names that no one writes as text: those with an underscore, and WordPress's own. */
const codeNamePattern = /_|^(?:gallery|playlist|products)$/

/** Removes shortcodes, and keeps the text between them. Words in brackets, such as `[Limited Edition]`, stay. */
export function removeShortcodes(source: string): string {
  const closed = new Set(Array.from(source.matchAll(tagPattern), ([, slash, name]) => slash && name))

  return source.replaceAll(encodedContentPattern, ' ').replaceAll(tagPattern, (tag, _, name: string, rest = '') => {
    const looksLikeCode = codeNamePattern.test(name) || /\w=|^\s*\/$/.test(rest)
    return closed.has(name) || (looksLikeCode && name === name.toLowerCase()) ? ' ' : tag
  })
}

/** Escapes text in HTML that WordPress or an import could take for a shortcode. */
export function escapeShortcodes(html: string): string {
  return removeShortcodes(html) === html ? html : html.replaceAll('[', '&#91;')
}
