import * as fc from 'fast-check'
import t from 'tap'
import { htmlToMarkdown, looksLikeHtml } from '../src/descriptions/html.ts'
import { markdownToHtml, plainTextToMarkdown } from '../src/descriptions/markdown.ts'

const convert = (html: string) => htmlToMarkdown(html).markdown
const escapeHtml = (text: string) =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;')

t.test('paragraphs, emphasis, links, and lists become Markdown', async t => {
  const cases: [html: string, markdown: string][] = [
    ['<p>One</p>\n<p>Two<br>\nlines</p><p>&nbsp;</p>', 'One\n\nTwo\nlines'],
    ['One<br><br>Two', 'One\n\nTwo'],
    ['<p><strong>Bold </strong>and<em> italic</em>, <b><i>both</i></b></p>', '**Bold** and *italic*, ***both***'],
    ['<b>Bo</b><b>ld</b>', '**Bold**'],
    ['<h2>Care</h2>Wash cold', '**Care**\n\nWash cold'],
    ['<a href="https://a.example/x_(1)?a=1&amp;b=2">Guide</a>', '[Guide](https://a.example/x_\\(1\\)?a=1&b=2)'],
    ['New!<a href="mailto:a@b.example">Ask</a>', 'New\\![Ask](mailto:a@b.example)'],
    [
      'Has <ul>\n<li>A</li>\n<li><p>B</p><ol start="9"><li>C<li>D<br>E</ol></ul>End',
      'Has\n\n- A\n- B\n  9. C\n  10. D\n      E\n\nEnd',
    ],
    [
      '<table><tr><th>Size</th><th>Chest</th></tr><tr><td>M</td><td>52 cm</td></tr></table>',
      '**Size** | **Chest**\nM | 52 cm',
    ],
    ['Caf&eacute; &amp; bar &euro;5', 'Café & bar €5'],
    ['<b>Note:</b>text', 'Note:text'],
    ['<p>Never <b>closed', 'Never **closed**'],
  ]

  for (const [html, markdown] of cases) t.equal(convert(html), markdown, html)
})

t.test('scripts, styles, handlers, and unsafe links are dropped', async t => {
  const cases: [html: string, markdown: string][] = [
    ['<style>p{color:red}</style><script>run("<p>x</p>")</script><p onclick="run()" style="x">Text</p>', 'Text'],
    ['<!-- wp:paragraph --><meta charset="utf-8"><svg><text>x</text></svg><p hidden>x</p>Text', 'Text'],
    [
      '<a href="javascript:run()">a</a> <a href=" JaVa&#9;Script:run()">b</a> <a href="data:text/html,x">c</a>',
      'a b c',
    ],
    ['<a href="/collections/all">All</a>', 'All'],
    ['&lt;script&gt;run()&lt;/script&gt;', '\\<script>run()\\</script>'],
  ]

  for (const [html, markdown] of cases) t.equal(convert(html), markdown, html)
  t.strictSame(htmlToMarkdown('A<img src=x onerror=run()>'), { markdown: 'A', hasMedia: true })
  t.equal(convert(`${'<div><b>'.repeat(5000)}Deep`), '**Deep**')
})

t.test('only a cell with tags counts as HTML', async t => {
  t.ok(looksLikeHtml('One<br>two'))
  t.notOk(looksLikeHtml('Weighs <5 kg, fits sizes <M and >XS'))
})

t.test('text that looks like Markdown stays text', async t => {
  const pieces = [...'*_[]()<>#-+=!`~\\|&;. ab1', '1. ', '&amp;', '---', '**']
  const lines = fc
    .array(fc.constantFrom(...pieces), { minLength: 1, maxLength: 12 })
    .map(parts => parts.join('').replaceAll(/ +/g, ' ').trim())
    .filter(line => line !== '')

  await fc.assert(
    fc.property(lines, lines, (first, second) => {
      const expected = `<p>${escapeHtml(first)}<br>${escapeHtml(second)}</p>`
      const withBold = markdownToHtml(convert(`${escapeHtml(first)}<b>${escapeHtml(second)}</b>`))

      return (
        markdownToHtml(convert(expected)) === expected &&
        markdownToHtml(plainTextToMarkdown(`${first}\n${second}`)) === expected &&
        withBold.replaceAll(/<\/?strong>/g, '') === `<p>${escapeHtml(first + second)}</p>`
      )
    }),
    { numRuns: 2000 },
  )

  t.equal(plainTextToMarkdown('5*3*2 cm, size_m & more'), '5\\*3\\*2 cm, size_m & more')
})

t.test('exports and imports keep the words, however deeply they nest', async t => {
  for (const marker of ['>', '- ', '1. ']) t.match(markdownToHtml(`${marker.repeat(4000)}deep\n\nend`), /deep.*end/)
  for (const tag of ['<b>', '<ul><li>', '<blockquote>']) t.match(convert(`${tag.repeat(4000)}deep`), 'deep')

  const stars = '*'.repeat(9000)
  t.equal(markdownToHtml(`${stars}deep${stars}`), `<p>${'<strong>'.repeat(10)}deep${'</strong>'.repeat(10)}</p>`)
})
