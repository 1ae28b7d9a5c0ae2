import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { maxNameLength } from '../src/api/limits.ts'
import { parseNetwork, parseNodeAddress, parseOrigin, parsePublicUrl } from '../src/config/setting-parsers.ts'
import { createProductMatcher, createWordMatcher, splitSearch, toSearchText } from '../src/rules/search-text.ts'
import { expandCountries, findCountryProblem, findNewDuplicateTitle } from '../src/rules/shipping-rules.ts'
import { hasHandleHash, toHandleId } from '../src/store/handle-id.ts'
import { formatVariantTitle, slugify } from '../src/store/listing-rules.ts'
import { translatePageTitles } from '../src/store/standard-titles.ts'
import { decodeOrKeep, shellQuote, truncate } from '../src/util/text.ts'

t.test('a search counts its first ten different words', async t => {
  t.strictSame(splitSearch(' a,a # b c d e f g h i j k'), [...'abcdefghij'])
})

t.test('a word is found with or without its accents, and in its usual transliteration', async t => {
  const text = toSearchText(['Müller', null, 'O’Straße'])
  const words = ['MÜLLER', 'muller', 'mueller', "o'strasse"]
  t.strictSame(
    [...words, 'miller'].filter(word => createWordMatcher(word)(text)),
    words,
  )
})

t.test('a plural finds its singular, but only as a whole word', async t => {
  const singulars = { mugs: 'mug', boxes: 'box', puppies: 'puppy', scarves: 'scarf', knives: 'knife', tassen: 'tasse' }
  for (const [plural, singular] of Object.entries({ ...singulars, luces: 'luz', jeux: 'jeu', bocaux: 'bocal' })) {
    const texts = [`red ${singular}`, `${singular}wort`, `s${singular}`]
    t.strictSame(texts.map(createProductMatcher(plural)), [true, false, false], plural)
  }
})

t.test("a country that can't be shipped to is explained", async t => {
  assertShape(t, ['EU', 'UN', 'AA', 'UK', 'CU'].map(findCountryProblem), [
    /list its members: AT, BE/,
    /^UN isn't a country/,
    /^AA isn't a country/,
    /use GB for United Kingdom/,
    /^Stripe doesn't accept addresses in Cuba/,
  ])
  t.strictSame(['NZ', 'SD'].map(findCountryProblem), [null, null])
})

t.test('the codes that older releases accepted become countries, each of them once', async t => {
  const euMemberCount = 27
  const countries = expandCountries(['UK', 'DE', 'EU'])
  t.strictSame([countries.slice(0, 3), countries.length], [['GB', 'DE', 'AT'], 1 + euMemberCount])
})

t.test('a shipping title may repeat only as often as it already does', async t => {
  const titles = ['Air mail', 'Post', 'AIRMAIL']
  t.equal(findNewDuplicateTitle(titles, []), 2)
  t.equal(findNewDuplicateTitle(titles, titles), -1)
  t.equal(findNewDuplicateTitle([...titles, 'airmail'], titles), 3)
})

t.test('a public URL is normalized, and keeps its path', async t => {
  t.equal(parsePublicUrl(' HTTPS://Shöp.example:443/North// '), 'https://xn--shp-tna.example/North')
})

t.test("a public URL that customers couldn't use is rejected with the reason", async t => {
  const longest = 'https://shop.example/'.padEnd(500, 'a')
  t.equal(parsePublicUrl(longest), longest)

  for (const [url, problem] of [
    [`${longest}a`, /at most 500/],
    ['shop.example', /full URL/],
    ['https://a:b@shop.example', /user name or password$/],
    ['https://shop.example/?', /not contain \?/],
    ['http://0.0.0.0', /address to listen on/],
    ['http://[::]', /address to listen on/],
    ['http://shop.example:0', /address to listen on/],
    ['https://shop.example/a;b', /path of letters/],
  ]) {
    t.throws(() => parsePublicUrl(url), problem)
  }
})

t.test('an origin is normalized, and has nothing after its port', async t => {
  t.strictSame(['*', 'HTTPS://A.example:443/'].map(parseOrigin), ['*', 'https://a.example'])
  t.strictSame(['https://a.example/b', 'https://a.example?', 'ftp://a.example', 'a'].filter(parseOrigin), [])
})

t.test("a network's prefix fits its kind of address, and never covers everything", async t => {
  const valid = ['192.0.2.1', '192.0.2.1/32', '2001:db8::/128']
  const invalid = ['192.0.2.1/33', '2001:db8::/129', '192.0.2.1/0', '192.0.2.1/8/8', 'a.example']
  t.strictSame([...valid, ...invalid].filter(parseNetwork), valid)
})

t.test("a node's address has a name, a host, and a port", async t => {
  t.strictSame(['a=[2001:db8::1]:65535', 'a=b:65536', 'a=b:0', 'b:7000'].map(parseNodeAddress), [
    { name: 'a', host: '2001:db8::1', port: 65_535 },
    null,
    null,
    null,
  ])
})

t.test('a slug has at most 60 Latin letters and digits, and never ends in a hyphen', async t => {
  const texts = ['Café Crème, 250 g', 'Ana’s Größe', '茶', 'a'.repeat(61), `${'a'.repeat(59)} b`]
  t.strictSame(texts.map(slugify), ['cafe-creme-250-g', 'anas-grosse', '', 'a'.repeat(60), 'a'.repeat(59)])
})

t.test("a handle that doesn't fit in an ID gets a hash, which shops have stored", async t => {
  // This is the published FNV-1a hash of "A".
  t.strictSame(['red mug', 'A'].map(toHandleId), ['red-mug', 'a-hc40bf6cc'])
  t.match(toHandleId('茶'), /^product-h[\da-f]{8}$/)
  t.strictSame(['a-hc40bf6cc', 'a-hat'].map(hasHandleHash), [true, false])
})

t.test("a variant's title is shortened before its values are", async t => {
  const suffix = ' - Red / M'
  const longest = '🦊'.repeat(maxNameLength - suffix.length)

  t.equal(formatVariantTitle(longest, ['Red', 'M']), longest + suffix)
  t.equal(formatVariantTitle(`${longest}!`, ['Red', 'M']), `${longest.replace('🦊', '')}…${suffix}`)
  t.equal(formatVariantTitle('Tee', []), 'Tee')
})

t.test('standard page titles are translated, unless two pages would get the same one', async t => {
  const translate = (titles: string[]) =>
    translatePageTitles(
      titles.map(title => ({ title })),
      'fr-CA',
    ).map(({ title }) => title)
  t.strictSame(translate(['Terms', 'AGB', 'Impressum', 'FAQ']), ['Terms', 'AGB', 'Mentions légales', 'FAQ'])
})

t.test('text survives a shell, a URL, and shortening', async t => {
  t.strictSame(['/srv/a-b', "ana's shop", ''].map(shellQuote), ['/srv/a-b', "'ana'\\''s shop'", "''"])
  t.strictSame(['a%2Fb', '100%sure'].map(decodeOrKeep), ['a/b', '100%sure'])
  t.strictSame([truncate('🦊🦊🦊', 3), truncate('🦊🦊🦊', 2)], ['🦊🦊🦊', '🦊…'])
})
