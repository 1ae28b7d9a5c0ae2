/**
 * Puts the sentences of one language in the place of the English ones that the page's source has in `t('…')`, so that a finished
 * page has one language. `packages/web/src/languages/` has a file for each language, with each English sentence and its
 * translation. Where a number decides, the translation is an object with the forms that `Intl.PluralRules` knows.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const source = join(import.meta.dirname, '../packages/web/src')

/** The files with sentences: the page's source, and the compiled package that reads files of products. */
const translated = /packages[\\/](web[\\/]src|products[\\/]dist)[\\/].*\.(tsx?|js)$/
export const languages = readdirSync(join(source, 'languages')).map(file => file.replace('.json', ''))

/** A call of `t`, or of `phrase` in packages/products, with its sentence, and with its end where there are no values. */
const calls = /(?<!function |\.)\b(t|phrase)\((?:\s*(?:'([^'\\\n]*)'|"([^"\\\n]*)")(,?\s*\))?)?/g

const marksOf = text => text.match(/\{\w+\}|<\/?\w+>/g) ?? []

export function createTranslator(language) {
  const sentences = JSON.parse(readFileSync(join(source, `languages/${language}.json`), 'utf8'))
  const unused = new Set(Object.keys(sentences))

  /** The forms of a sentence; `other` alone where it has no plural. English itself has only the other forms in its file. */
  const formsOf = english => {
    unused.delete(english)
    const found = sentences[english] ?? (language === 'en' ? {} : undefined)
    if (found === undefined) throw new Error(`${language}.json does not have ${JSON.stringify(english)}`)

    const isPlain = typeof found === 'string'
    const forms = isPlain ? { other: found } : { ...(language === 'en' && { other: english }), ...found }

    // A form may do without a value: "One piece", "Zahlungspflichtig bestellen".
    const marks = marksOf(english)
    const isRight = form =>
      marksOf(form).every(mark => marks.includes(mark)) && (!isPlain || marks.every(mark => form.includes(mark)))
    if (forms.other === undefined || !Object.values(forms).every(isRight)) {
      throw new Error(`${language}.json: ${JSON.stringify(found)} has other marks than ${JSON.stringify(english)}`)
    }

    return forms
  }

  const translate = (name, single, double, end = '') => {
    const english = single ?? double
    if (english === undefined) throw new Error(`${name}() takes a plain string, without a backslash`)

    const { other, ...more } = formsOf(english)
    if (Object.keys(more).length > 0) return `${name}(${JSON.stringify({ other, ...more })}${end}`

    const text = JSON.stringify(other)
    return end === '' || other.includes('</') ? `${name}(${text}${end}` : text
  }

  return {
    sentence: english => formsOf(english).other,
    plugin: {
      name: `sentences in ${language}`,
      setup: ({ onLoad }) =>
        onLoad({ filter: translated }, ({ path }) => {
          const errors = []
          const contents = readFileSync(path, 'utf8').replace(calls, (_call, ...found) => {
            try {
              return translate(...found.slice(0, 4))
            } catch ({ message }) {
              errors.push({ text: message, location: { file: path } })
              return ''
            }
          })

          return errors.length > 0 ? { errors } : { contents, loader: path.endsWith('x') ? 'tsx' : 'ts' }
        }),
    },
    /** To be called after all pages of this language are built. */
    finish() {
      if (unused.size > 0) {
        throw new Error(`${language}.json has sentences that no page uses: ${[...unused].join(' · ')}`)
      }
    },
  }
}
