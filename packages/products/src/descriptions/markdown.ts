import { limitMarkdownNesting } from '@bazaar/contract/util/markdown-nesting'
import MarkdownIt from 'markdown-it'

/** A stretch of text in one style. */
export interface TextRun {
  text: string
  isBold: boolean
  isItalic: boolean
  href: string | null
}

let renderer: InstanceType<typeof MarkdownIt> | null = null

/** The Markdown that the storefront shows. Everything else, including HTML, stays text. */
const blockRules = ['heading', 'list', 'blockquote', 'hr']
const inlineRules = ['newline', 'escape', 'entity', 'emphasis', 'link', 'autolink', 'linkify']

function getRenderer(): InstanceType<typeof MarkdownIt> {
  if (renderer === null) {
    renderer = new MarkdownIt('zero', { breaks: true, linkify: true }).enable([...blockRules, ...inlineRules])
    limitMarkdownNesting(renderer)
  }

  return renderer
}

/** Renders a listing's description for a platform that expects HTML. The result is one line. */
export function markdownToHtml(markdown: string): string {
  return getRenderer()
    .render(markdown)
    .replaceAll(/(?<=>)\n|\n(?=<)/g, '')
    .replaceAll('\n', ' ')
}

/** Returns Markdown that shows `text` exactly as it is. */
export function plainTextToMarkdown(text: string): string {
  const lines = text.split('\n').map(line => escapeLineStart(escapeInline(line.trim())))
  return lines.join('\n').replaceAll(/\n{3,}/g, '\n\n')
}

/** Returns one line of Markdown. Neighboring runs must differ in style. */
export function formatMarkdownLine(runs: readonly TextRun[]): string {
  const styled = joinRuns(runs)
  if (!runs.some(({ isBold, isItalic }) => isBold || isItalic)) return styled

  // Markdown can't express all emphasis: `**Note:**text` shows its asterisks. The text matters more than its style.
  const [{ children } = { children: [] }] = getRenderer().parseInline(styled, {})
  const shownText = (children ?? []).map(({ content }) => content).join('')
  if (
    shownText ===
    runs
      .map(({ text }) => text)
      .join('')
      .trim()
  )
    return styled

  return joinRuns(mergeRuns(runs.map(run => ({ ...run, isBold: false, isItalic: false }))))
}

/** Joins neighboring runs that have the same style. */
export function mergeRuns(runs: readonly TextRun[]): TextRun[] {
  const merged: TextRun[] = []
  for (const run of runs) {
    const last = merged.at(-1)
    const hasSameStyle = last?.isBold === run.isBold && last.isItalic === run.isItalic && last.href === run.href
    if (hasSameStyle) last.text += run.text
    else merged.push({ ...run })
  }

  return merged
}

function joinRuns(runs: readonly TextRun[]): string {
  // An exclamation mark in front of a link would turn the link into an image.
  const line = runs.map(formatRun).join('').replaceAll('![', '\\![')
  return escapeLineStart(line.trim())
}

function formatRun({ text, isBold, isItalic, href }: TextRun): string {
  const content = text.trim()
  if (content === '') return text

  const marker = (isBold ? '**' : '') + (isItalic ? '*' : '')
  const emphasized = marker + escapeInline(content) + marker
  const linked = href === null ? emphasized : `[${emphasized}](${escapeDestination(href)})`

  // Markdown doesn't allow spaces just inside the markers.
  const start = text.indexOf(content)
  return text.slice(0, start) + linked + text.slice(start + content.length)
}

/** An underscore within a word and a lone `<` or `&` mean nothing in Markdown, so they stay readable. */
function escapeInline(text: string): string {
  return text.replaceAll(/[\\*[\]`]|~(?=~)|<(?=\S)|&(?=#?\w+;)|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/giu, '\\$&')
}

function escapeLineStart(line: string): string {
  return line.replace(/^(?:[#>=|]|[+-](?=[\s-]|$))/, '\\$&').replace(/^(\d{1,9})([.)](?=\s|$))/, '$1\\$2')
}

function escapeDestination(href: string): string {
  return href.replaceAll(' ', '%20').replaceAll(/[\\()<>]|&(?=#?\w+;)/g, '\\$&')
}
