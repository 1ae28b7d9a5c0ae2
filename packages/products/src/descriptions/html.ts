import { Parser } from 'htmlparser2'
import { formatMarkdownLine, mergeRuns, type TextRun } from './markdown.ts'

/** How deep lists may be nested. Deeper items join the last level, because each level indents all of its lines. */
const maxListDepth = 4

const toSet = (names: string) => new Set(names.split(' '))

const hiddenTags = toSet('script style title template noscript svg math iframe object video audio select textarea')
const mediaTags = toSet('img iframe video audio object embed')
/** Headings become bold lines, and a table becomes one line for each row. */
const boldTags = toSet('b strong h1 h2 h3 h4 h5 h6 th dt')
const italicTags = toSet('i em')
const lineTags = toSet('tr dt dd')
const blockTags = toSet(
  'p div h1 h2 h3 h4 h5 h6 blockquote pre table dl hr section article aside header footer figure details address',
)

export interface ConvertedHtml {
  markdown: string
  /** Whether the HTML had images or videos, which a description can't show. */
  hasMedia: boolean
}

/** Whether a cell of a handmade spreadsheet is HTML, rather than text that happens to contain `<`. */
export function looksLikeHtml(text: string): boolean {
  return /<\/[a-z][a-z\d]*\s*>|<(?:br|p|li|hr)\s*\/?>|<img\s/i.test(text)
}

/**
 * Converts HTML to a listing's Markdown. The result is built from text, emphasis, lists, and safe links alone, so no
 * tag or attribute can get through. `keepsLineBreaks` is for WordPress, which shows line breaks in the source.
 */
export function htmlToMarkdown(html: string, { keepsLineBreaks = false } = {}): ConvertedHtml {
  const writer = new MarkdownWriter(keepsLineBreaks)
  new Parser({
    onopentag: (name, attributes) => writer.open(name, attributes),
    onclosetag: name => writer.close(name),
    ontext: text => writer.write(text),
  }).end(html)

  return writer.finish()
}

interface ElementStyle extends Omit<TextRun, 'text'> {
  isHidden: boolean
}

interface OpenList {
  /** Null in a bulleted list. */
  nextNumber: number | null
  /** The marker of the current item, such as `- ` or `12. `. */
  marker: string
  isMarkerWritten: boolean
}

const plainStyle: ElementStyle = { isBold: false, isItalic: false, href: null, isHidden: false }

class MarkdownWriter {
  readonly #keepsLineBreaks: boolean
  /** One entry for each open element. */
  readonly #styles: ElementStyle[] = []
  readonly #lists: OpenList[] = []
  #runs: TextRun[] = []
  #markdown = ''
  /** How many line breaks go in front of the next line: 1 within a paragraph, 2 between paragraphs. */
  #pendingBreaks = 0
  #hasMedia = false

  constructor(keepsLineBreaks: boolean) {
    this.#keepsLineBreaks = keepsLineBreaks
  }

  get #style(): ElementStyle {
    return this.#styles.at(-1) ?? plainStyle
  }

  open(name: string, attributes: Record<string, string>): void {
    const parent = this.#style
    this.#styles.push({
      isBold: parent.isBold || boldTags.has(name),
      isItalic: parent.isItalic || italicTags.has(name),
      href: name === 'a' ? toSafeLink(attributes.href ?? '') : parent.href,
      isHidden: parent.isHidden || hiddenTags.has(name) || 'hidden' in attributes,
    })
    this.#hasMedia ||= mediaTags.has(name)
    if (this.#style.isHidden) return

    this.#breakAround(name)
    if (name === 'br') this.#addLineBreak()
    if ((name === 'td' || name === 'th') && this.#runs.length > 0) this.#runs.push({ ...plainStyle, text: ' | ' })
    if (name === 'li') this.#startItem()
    if (name === 'ul' || name === 'ol') {
      const start = /^\d{1,6}$/.test(attributes.start ?? '') ? Number(attributes.start) : 1
      this.#lists.push({ nextNumber: name === 'ol' ? start : null, marker: '', isMarkerWritten: true })
    }
  }

  close(name: string): void {
    const { isHidden } = this.#styles.pop() ?? plainStyle
    if (isHidden) return

    if (name === 'ul' || name === 'ol') {
      this.#endLine(1)
      this.#lists.pop()
      this.#endLine(2)
    } else {
      this.#breakAround(name)
    }
  }

  write(text: string): void {
    if (this.#style.isHidden) return

    for (const [index, line] of (this.#keepsLineBreaks ? text.split('\n') : [text]).entries()) {
      // A line break right after `<br>` or a block only formats the source.
      if (index > 0 && (this.#runs.length > 0 || index > 1)) this.#addLineBreak()

      const collapsed = line.replaceAll(/[\s\p{Cc}]+/gu, ' ')
      const followsSpace = this.#runs.at(-1)?.text.endsWith(' ') ?? true
      const visible = followsSpace ? collapsed.trimStart() : collapsed
      if (visible !== '') this.#runs.push({ ...this.#style, text: visible })
    }
  }

  finish(): ConvertedHtml {
    this.#endLine(0)
    return { markdown: this.#markdown, hasMedia: this.#hasMedia }
  }

  #breakAround(name: string): void {
    if (blockTags.has(name) || name === 'ul' || name === 'ol') this.#endLine(2)
    else if (lineTags.has(name) || name === 'li') this.#endLine(1)
  }

  /** Two line breaks in a row end the paragraph. */
  #addLineBreak(): void {
    this.#endLine(this.#runs.length > 0 ? 1 : 2)
  }

  #startItem(): void {
    const list = this.#lists.at(-1)
    if (list === undefined) return

    list.marker = list.nextNumber === null ? '- ' : `${list.nextNumber++}. `
    list.isMarkerWritten = false
  }

  #endLine(breaks: number): void {
    const line = formatMarkdownLine(mergeRuns(this.#runs))
    this.#runs = []

    if (line !== '') {
      const separator = this.#markdown === '' ? '' : '\n'.repeat(this.#pendingBreaks)
      this.#markdown += separator + this.#takeLinePrefix() + line
      this.#pendingBreaks = 1
    }

    // An empty line within a list would spread all of its items apart.
    this.#pendingBreaks = Math.max(this.#pendingBreaks, this.#lists.length > 0 ? 1 : breaks)
  }

  /** The first line of an item gets its marker, and later lines are indented by as much. */
  #takeLinePrefix(): string {
    const lists = [...this.#lists.slice(0, maxListDepth).slice(0, -1), ...this.#lists.slice(-1)]
    const prefix = lists.map(({ marker, isMarkerWritten }) => (isMarkerWritten ? ' '.repeat(marker.length) : marker))
    for (const list of lists) list.isMarkerWritten = true

    return prefix.join('')
  }
}

/** Returns null for scripts and data, and for relative links, which point into the previous shop. */
function toSafeLink(href: string): string | null {
  const absolute = href.trim().replace(/^\/\//, 'https://')
  if (!URL.canParse(absolute)) return null

  const url = new URL(absolute)
  return ['http:', 'https:', 'mailto:', 'tel:'].includes(url.protocol) ? url.href : null
}
