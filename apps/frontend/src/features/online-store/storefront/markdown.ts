import type { RichTextElement, RichTextNode } from '@bazaar/contract'
import { limitMarkdownNesting } from '@bazaar/contract/util/markdown-nesting'
import MarkdownIt, { type MarkdownIt as Parser, type Token } from 'markdown-it'

/** Links may only use `http`, `https`, `mailto`, and `tel`. */
const safeLinkPattern = /^(https?:\/\/|mailto:|tel:)/i

/** An asterisk between letters or digits is text, as in `30*40 cm` or the German `Kund*innen`. */
const asteriskInWordPattern = /(?<=[\p{L}\p{N}])\*(?=[\p{L}\p{N}])/gu

let parser: Parser | undefined

/** HTML and images are off. So is indented code, because policies written as plain text often indent lines. */
function createParser(): Parser {
  const created = new MarkdownIt('zero', { linkify: true })
  created.enable(['heading', 'list', 'blockquote', 'hr', 'newline', 'escape', 'entity', 'emphasis'])
  created.enable(['link', 'autolink', 'linkify'])
  created.validateLink = url => safeLinkPattern.test(url)
  limitMarkdownNesting(created)

  return created
}

/** Parses the seller's Markdown into elements and text. A line break stays a line break, as in an address. */
export function parseMarkdown(text: string): RichTextNode[] {
  parser ??= createParser()
  const tokens = parser.parse(text.replace(asteriskInWordPattern, '\\*'), {})
  const topHeading = tokens.flatMap(({ type, tag }) => (type === 'heading_open' ? [tag] : [])).sort()[0]

  const root: RichTextNode[] = []
  const openElements = [root]

  for (const token of tokens.flatMap(block => block.children ?? [block])) {
    if (token.hidden) continue
    const siblings = openElements.at(-1) ?? root

    if (token.nesting === -1) {
      openElements.pop()
    } else if (token.tag === '') {
      if (token.content !== '') siblings.push(token.content)
    } else {
      const element = toElement(token, topHeading)
      siblings.push(element)
      if (token.nesting === 1) openElements.push(element.children)
    }
  }

  return root
}

function toElement(token: Token, topHeading: string | undefined): RichTextElement {
  const { type, tag } = token
  const start = token.attrGet('start')

  // The page's title is its only `h1`.
  if (type === 'heading_open') return { tag: tag === topHeading ? 'h2' : 'h3', children: [] }
  if (type === 'link_open') return { tag, attributes: { href: String(token.attrGet('href')) }, children: [] }

  // The seller's numbers may be dates, or clauses with gaps.
  if (type === 'list_item_open' && token.info !== '') {
    return { tag, attributes: { value: Number(token.info) }, children: [] }
  }

  return start === null ? { tag, children: [] } : { tag, attributes: { start: Number(start) }, children: [] }
}

const inlineTags = new Set(['a', 'em', 'strong'])

/** Returns the words without formatting, on one line. */
export function flattenRichText(nodes: readonly RichTextNode[]): string {
  const flatten = (node: RichTextNode): string => {
    if (typeof node === 'string') return node
    const text = node.children.map(flatten).join('')
    return inlineTags.has(node.tag) ? text : ` ${text} `
  }

  return nodes.map(flatten).join('').replace(/\s+/g, ' ').trim()
}
