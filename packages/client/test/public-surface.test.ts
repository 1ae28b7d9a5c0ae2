import t from 'tap'
import { readRepoFile } from '../../../test/support/docs/markdown.ts'
import { BazaarClient, nameLengthMax, priceMax, quantityMax } from '../src/public.ts'

const listNames = (text: string, pattern: RegExp) => Array.from(text.matchAll(pattern), ([, name = '']) => name)

t.test("the client guide's table has every method, and no other", async t => {
  const unlisted = ['constructor', 'close']
  const methods = Object.getOwnPropertyNames(BazaarClient.prototype).filter(name => !unlisted.includes(name))
  const [, section = ''] = readRepoFile('docs/developers/client.md').split('\n## Methods\n')
  const listed = listNames(section.match(/^\|.*/gm)?.join('') ?? '', /`(\w+)\(/g)

  t.strictSame(
    methods.filter(method => !listed.includes(method)),
    [],
    'if not, add the method to the table in docs/developers/client.md',
  )
  t.strictSame(
    listed.filter(method => !methods.includes(method)),
    [],
    'if not, remove the method from the table in docs/developers/client.md',
  )
})

t.test('the limits are values', async t => {
  t.strictSame([quantityMax, priceMax, nameLengthMax], [1_000_000, 99_999_999, 255])
})
