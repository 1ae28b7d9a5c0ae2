/** What the store and its emails say about tax. It lives here so that the two can't disagree. */

import { chooseLanguage, languages } from './languages.ts'

export const taxNotes = ['included', 'excluded', 'not-charged', 'small-business-de', 'custom', 'none'] as const

export type TaxNote = (typeof taxNotes)[number]

export interface TaxSettings {
  readonly taxNote: TaxNote | null
  readonly taxText: string
  readonly hasVAT: boolean
  readonly stripeTax: 'inclusive' | 'exclusive' | null
}

/** Returns the seller's choice. Without one, it follows from how the store charges tax, and cites no country's law. */
export function resolveTaxNote({ taxNote, hasVAT, stripeTax }: TaxSettings): TaxNote {
  if (taxNote !== null) return taxNote
  if (stripeTax === 'exclusive') return 'excluded'

  return hasVAT || stripeTax === 'inclusive' ? 'included' : 'not-charged'
}

/** Returns a whole sentence, or '' if the store says nothing about tax. */
export function formatTaxNote(settings: TaxSettings, language: string): string {
  const note = resolveTaxNote(settings)
  if (note === 'custom') return settings.taxText

  return note === 'none' ? '' : languages[chooseLanguage(language)].taxNotes[note]
}
