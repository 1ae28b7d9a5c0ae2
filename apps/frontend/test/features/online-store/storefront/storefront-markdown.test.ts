import type { RichTextNode } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../../../../test/support/assert-shape.ts'
import { getPolicyLinks } from '../../../../src/features/online-store/settings/policy-links.ts'
import { flattenRichText, parseMarkdown } from '../../../../src/features/online-store/storefront/markdown.ts'

/** Writes elements as `tag(children)`, and links as `a=URL(children)`. */
function outline(node: RichTextNode): string {
  if (typeof node === 'string') return node
  return `${node.tag}${node.attributes?.href ? `=${node.attributes.href}` : ''}(${node.children.map(outline).join('')})`
}

const parse = (text: string) => parseMarkdown(text).map(outline).join('')

t.test('Markdown becomes paragraphs, lists, headings, and links', async t => {
  t.equal(parse('A **b** *c*\nd\n\n- e\n- f'), 'p(A strong(b) em(c)br()d)ul(li(e)li(f))')
  t.equal(parse('## A\n#### B'), 'h2(A)h3(B)')
  t.equal(parse('See https://example.org.'), 'p(See a=https://example.org(https://example.org).)')
  t.equal(parse('    Indented 5 \\* 3 &amp; more'), 'p(Indented 5 * 3 & more)')
  assertShape(t, parseMarkdown('4. Returns'), [{ tag: 'ol', attributes: { start: 4 } }])
  t.equal(flattenRichText(parseMarkdown('A**b**\n\n- c\n- d')), 'Ab c d')
})

t.test('plain text keeps its numbers and asterisks', async t => {
  const dates = [{ attributes: { value: 12 } }, { attributes: { value: 15 } }]
  assertShape(t, parseMarkdown('12. Mai Berlin\n15. Mai Hamburg'), [{ tag: 'ol', children: dates }])
  t.equal(parse('30*40*2 cm for Kund*innen und Händler*innen'), 'p(30*40*2 cm for Kund*innen und Händler*innen)')
})

t.test('text keeps its words and a shallow tree, however deeply it nests', async t => {
  const stars = '*'.repeat(9000)
  const texts = [`${stars}deep${stars}`, ...['>', '- ', '1. ', '> - '].map(marker => `${marker.repeat(4000)}deep`)]
  const measureDepth = (node: RichTextNode): number =>
    typeof node === 'string' ? 0 : 1 + Math.max(0, ...node.children.map(measureDepth))

  for (const text of texts) {
    const nodes = parseMarkdown(`${text}\n\nend`)
    t.match(flattenRichText(nodes), /deep end$/)
    t.ok(nodes.every(node => measureDepth(node) <= 30))
  }
})

t.test('HTML and unsafe links stay text', async t => {
  const links = ['javascript:alert(1)', 'JaVa&#115;cript:x', 'data:text/html,x', '//example.org', 'file:///x']
  for (const link of links) t.notMatch(parse(`[a](${link})`), /a=(?!https?:)/, link)

  t.equal(parse('<b onclick="x">a</b>'), 'p(<b onclick="x">a</b>)')
  t.notMatch(parse('![a](https://example.org/a.png)'), 'img')
})

t.test('policies get distinct links', async t => {
  const links = getPolicyLinks(['Terms & privacy', 'Terms, privacy', '利用規約'].map(title => ({ title })))
  t.strictSame(
    links.map(({ link }) => link),
    ['policies/terms-privacy', 'policies/terms-privacy-2', 'policies/policy'],
  )
})
