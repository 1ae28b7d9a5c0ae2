import { type ComponentChildren, h } from 'preact'

/** The language of this page: `en` or `de`. */
export const language = document.documentElement.lang
export const supportedLanguages = (document.documentElement.dataset.languages ?? '').split(' ')

/** The language for dates and times. English is British, because `en` alone would write 6:00 PM, and 12/24 for Christmas. */
export const dateLocale = language === 'en' ? 'en-GB' : language

type Names<
  Text,
  Open extends string,
  Close extends string,
> = Text extends `${string}${Open}${infer Name}${Close}${infer Rest}` ? Name | Names<Rest, Open, Close> : never

type Element = (words: ComponentChildren) => ComponentChildren
type Values<Text> = Record<Names<Text, '{', '}'>, string | number> & Partial<Record<Names<Text, '</', '>'>, Element>>
type Rest<Text> = [Names<Text, '{', '}'>] extends [never] ? [values?: Values<Text>] : [values: Values<Text>]
type Said<Text> = Text extends `${string}</${string}` ? ComponentChildren : string

const plurals = new Intl.PluralRules(language)
const numbers = new Intl.NumberFormat(language)

/**
 * Translates and fills in a sentence. `sentence` must be a string literal, because the build swaps in the translation.
 * `{name}` inserts `values.name`, and `{count}` also selects singular or plural.
 * `<a>words</a>` inserts `values.a(words)`, or an HTML `a` element if there is no such function.
 */
export function t<const Text extends string>(sentence: Text, ...[values]: Rest<Text>): Said<Text> {
  // If a sentence has a plural, the build passes an object with all its forms, such as `one` and `other`.
  const forms = sentence as string | Record<string, string>
  const given: Record<string, string | number | Element> = values ?? {}
  const text = typeof forms === 'string' ? forms : (forms[plurals.select(Number(given.count))] ?? forms.other ?? '')
  const parts = fill(text, given)

  return (parts.every(part => typeof part === 'string') ? parts.join('') : parts) as Said<Text>
}

function fill(text: string, values: Record<string, string | number | Element>): ComponentChildren[] {
  const found = /\{(\w+)\}|<(\w+)>(.*?)<\/\2>/.exec(text)
  if (found === null) return [text]

  const [mark, name = '', tag = '', words = ''] = found
  const { [name || tag]: value } = values
  const inside = () => fill(words, values)
  const part =
    tag !== ''
      ? typeof value === 'function'
        ? value(inside())
        : h(tag, null, inside())
      : name === 'count'
        ? numbers.format(Number(value))
        : String(value)

  return [text.slice(0, found.index), part, ...fill(text.slice(found.index + mark.length), values)]
}
