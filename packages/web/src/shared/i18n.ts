import { type ComponentChildren, h } from 'preact'

/** The language of this page, such as `en`. */
export const language = document.documentElement.lang
export const supportedLanguages = (document.documentElement.dataset.languages ?? '').split(' ')

/** The locale for dates and times: the browser's regional variant of the page's language, such as `en-GB`, if any. */
export const dateLocale = navigator.languages.find(tag => new RegExp(`^${language}-[A-Z]{2}$`).test(tag)) ?? language

/** The names that appear between `Open` and `Close` in `Text`, such as `count` in `{count} orders`. */
type NamesBetween<
  Text,
  Open extends string,
  Close extends string,
> = Text extends `${string}${Open}${infer Name}${Close}${infer Rest}` ? Name | NamesBetween<Rest, Open, Close> : never

type TagRenderer = (children: ComponentChildren) => ComponentChildren
type ValueMap = Record<string, string | number | TagRenderer>

/** The values that a sentence takes: one for each placeholder, and optionally a renderer for each tag. */
type Values<Text> = Record<NamesBetween<Text, '{', '}'>, string | number> &
  Partial<Record<NamesBetween<Text, '</', '>'>, TagRenderer>>

/** Makes the `values` argument required only if the sentence has placeholders. */
type ValuesArg<Text> = [NamesBetween<Text, '{', '}'>] extends [never] ? [values?: Values<Text>] : [values: Values<Text>]

/** A sentence with tags translates to JSX, and any other sentence to a string. */
type Translation<Text> = Text extends `${string}</${string}` ? ComponentChildren : string

const pluralRules = new Intl.PluralRules(language)
const numberFormatter = new Intl.NumberFormat(language)

/**
 * Translates and fills in a sentence. `sentence` must be a string literal, because the build swaps in the translation.
 * `{name}` inserts `values.name`, and `{count}` also selects singular or plural.
 * `<a>words</a>` inserts `values.a(words)`, or an HTML `a` element if there is no such function.
 *
 * Write the sentence in English, and translate it in `packages/web/src/languages/`. The build fails if a translation is
 * missing or unused. In `packages/products`, use `phrase` instead.
 */
export function t<const Text extends string>(sentence: Text, ...[values]: ValuesArg<Text>): Translation<Text> {
  const valueMap: ValueMap = values ?? {}
  const template = selectPluralForm(sentence, Number(valueMap.count))
  const parts = interpolate(template, valueMap)

  const isPlainText = parts.every(part => typeof part === 'string')
  return (isPlainText ? parts.join('') : parts) as Translation<Text>
}

/** If a sentence has a plural, the build replaces it with an object that holds its forms, such as `one` and `other`. */
function selectPluralForm(forms: string | Record<string, string>, count: number): string {
  if (typeof forms === 'string') return forms
  return forms[pluralRules.select(count)] ?? forms.other ?? ''
}

function interpolate(template: string, values: ValueMap): ComponentChildren[] {
  const match = /\{(\w+)\}|<(\w+)>(.*?)<\/\2>/.exec(template)
  if (match === null) return [template]

  const [matchedText, placeholder = '', tag = '', tagContent = ''] = match
  const before = template.slice(0, match.index)
  const after = template.slice(match.index + matchedText.length)
  const replacement = tag === '' ? formatPlaceholder(placeholder, values) : renderTag(tag, tagContent, values)

  return [before, replacement, ...interpolate(after, values)]
}

function formatPlaceholder(name: string, values: ValueMap): string {
  return name === 'count' ? numberFormatter.format(Number(values.count)) : String(values[name])
}

function renderTag(tag: string, content: string, values: ValueMap): ComponentChildren {
  const render = values[tag]
  const children = interpolate(content, values)
  return typeof render === 'function' ? render(children) : h(tag, null, children)
}
