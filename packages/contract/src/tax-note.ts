/** What the store and its emails say about tax. It lives here so that the two can't disagree. */

export const taxNotes = ['included', 'excluded', 'not-charged', 'small-business-de', 'custom', 'none'] as const

export type TaxNote = (typeof taxNotes)[number]

export interface TaxSettings {
  readonly taxNote: TaxNote | null
  readonly taxText: string
  readonly hasVAT: boolean
  readonly stripeTax: 'inclusive' | 'exclusive' | null
}

const sentences = {
  included: { en: 'Prices include VAT.', de: 'Alle Preise inkl. MwSt.' },
  excluded: { en: 'Prices don’t include tax.', de: 'Alle Preise zzgl. Steuern.' },
  'not-charged': { en: 'No VAT is charged.', de: 'Es wird keine Umsatzsteuer berechnet.' },
  'small-business-de': {
    en: 'No VAT is charged, under the German small business rule (§ 19 UStG).',
    de: 'Gemäß § 19 UStG wird keine Umsatzsteuer berechnet.',
  },
  none: { en: '', de: '' },
}

/** Returns the seller's choice. Without one, it follows from how the store charges tax, and cites no country's law. */
export function resolveTaxNote({ taxNote, hasVAT, stripeTax }: TaxSettings): TaxNote {
  if (taxNote !== null) return taxNote
  if (stripeTax === 'exclusive') return 'excluded'

  return hasVAT || stripeTax === 'inclusive' ? 'included' : 'not-charged'
}

/** Returns a whole sentence in German or English, or '' if the store says nothing about tax. */
export function formatTaxNote(settings: TaxSettings, language: string): string {
  const note = resolveTaxNote(settings)
  return note === 'custom' ? settings.taxText : sentences[note][language === 'de' ? 'de' : 'en']
}
