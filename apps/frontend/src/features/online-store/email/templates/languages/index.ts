import type { Language } from '@bazaar/contract'
import { germanWording } from './de.ts'
import { englishWording } from './en.ts'
import { spanishWording } from './es.ts'
import { frenchWording } from './fr.ts'
import type { Wording } from './wording.ts'

export const wordings: Readonly<Record<Language, Wording>> = {
  en: englishWording,
  de: germanWording,
  es: spanishWording,
  fr: frenchWording,
}
