/** What the store and its emails say about tax. It lives here so that the two can't disagree. */

import type { taxNotes } from '../api/buyer.ts'
import { chooseLanguage, languages } from '../util/languages.ts'
import { callsTaxVat } from './region.ts'

export type TaxNote = (typeof taxNotes)[number]

export interface TaxSettings {
  readonly taxNote: TaxNote | null
  readonly taxText: string
  readonly hasVAT: boolean
  readonly stripeTax: 'inclusive' | 'exclusive' | null
  readonly isTaxChosen: boolean
  readonly euRules: boolean | null
  readonly currency: string
}

/** Returns the seller's choice. Without one, it follows from how the store charges tax, and cites no country's law. */
export function resolveTaxNote(settings: TaxSettings): TaxNote {
  const { taxNote, hasVAT, stripeTax, isTaxChosen } = settings
  if (taxNote !== null) return taxNote
  if (stripeTax === 'exclusive') return 'excluded'
  if (stripeTax === 'inclusive') return 'included'
  if (callsTaxVat(settings)) return hasVAT ? 'included' : 'not-charged'

  // Outside Europe, the default of `hasVAT` is a poor guess, and a store that charges no tax doesn't usually say so.
  return hasVAT && isTaxChosen ? 'included' : 'none'
}

/** Returns a whole sentence, or '' if the store says nothing about tax. */
export function formatTaxNote(settings: TaxSettings, language: string): string {
  const note = resolveTaxNote(settings)
  if (note === 'custom') return settings.taxText
  if (note === 'none') return ''

  const wording = languages[chooseLanguage(language)]
  const sentences = callsTaxVat(settings) ? wording.taxNotes : { ...wording.taxNotes, ...wording.taxNotesWithoutVat }
  return sentences[note]
}
