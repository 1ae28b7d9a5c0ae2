/** The titles that the shop writes or suggests. They are saved like a seller's own text, and translated when shown. */

import { chooseLanguage, type Language } from '../util/languages.ts'

type Translations = readonly Record<Language, string>[]

const standardTitles: Translations = [
  { en: 'Pickup', de: 'Abholung', es: 'Recogida', fr: 'Retrait' },
  { en: 'Local pickup', de: 'Abholung vor Ort', es: 'Recogida en persona', fr: 'Retrait sur place' },
  { en: 'Standard', de: 'Standardversand', es: 'Estándar', fr: 'Standard' },
  { en: 'Legal notice', de: 'Impressum', es: 'Aviso legal', fr: 'Mentions légales' },
  { en: 'Terms', de: 'AGB', es: 'Condiciones de venta', fr: 'Conditions de vente' },
  { en: 'Privacy', de: 'Datenschutz', es: 'Privacidad', fr: 'Confidentialité' },
  { en: 'Return policy', de: 'Rückgabe', es: 'Devoluciones', fr: 'Retours' },
  {
    en: 'Returns and withdrawal',
    de: 'Widerrufsbelehrung',
    es: 'Devoluciones y desistimiento',
    fr: 'Retours et rétractation',
  },
]

/** Spanish "Talla" would fit only clothes, and posters have sizes too. */
const standardOptionNames: Translations = [
  { en: 'Size', de: 'Größe', es: 'Tamaño', fr: 'Taille' },
  { en: 'Color', de: 'Farbe', es: 'Color', fr: 'Couleur' },
  { en: 'Option', de: 'Option', es: 'Opción', fr: 'Option' },
]

/** Translates from either of the admin's languages. Any other text stays as the seller wrote it. */
function translate(translations: Translations, text: string, language: string): string {
  return translations.find(({ en, de }) => text === en || text === de)?.[chooseLanguage(language)] ?? text
}

/** For shipping methods and legal pages. */
export const translateTitle = (title: string, language: string): string => translate(standardTitles, title, language)

export const translateOptionName = (name: string, language: string): string =>
  translate(standardOptionNames, name, language)

/** Pages that would end up with the same title, such as a seller's "Terms" and "AGB", keep their own. */
export function translatePageTitles<Page extends { readonly title: string }>(
  pages: readonly Page[],
  language: string,
): Page[] {
  const titles = pages.map(({ title }) => translateTitle(title, language))

  return pages.map(page => {
    const title = translateTitle(page.title, language)
    return titles.indexOf(title) === titles.lastIndexOf(title) ? { ...page, title } : page
  })
}
