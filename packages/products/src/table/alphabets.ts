/** Checks whether a decoded text's accented letters could all come from one language. */

const westernAlphabets: Readonly<Record<string, string>> = {
  da: 'åæéø',
  de: 'äèéößü',
  es: 'áéíñóúü',
  fr: 'àâçèéêëîïôœùûü',
  is: 'áæðéíóöþúý',
  it: 'àèéìòù',
  pt: 'àáâãçéêíóôõú',
}

/** The languages that the detector names for windows-1250 and windows-1254. */
const easternAlphabets: Readonly<Record<string, string>> = {
  cs: 'áčďéěíňóřšťúůýž',
  hr: 'čćđšž',
  hu: 'áéíóöőúüű',
  pl: 'ąćęłńóśźż',
  ro: 'ăâîşţ',
  sk: 'áäčďéíĺľňóôŕšťúýž',
  sl: 'čćđšž',
  sr: 'čćđšž',
  tr: 'âçğıİîöşûü',
}

export function fitsWesternLanguage(text: string): boolean {
  return Object.values(westernAlphabets).some(alphabet => usesOnly(text, alphabet))
}

export function fitsLanguage(text: string, language: string): boolean {
  // The detector often calls Polish Hungarian.
  const candidates = language === 'hu' ? ['hu', 'pl'] : [language]
  return candidates.some(candidate => usesOnly(text, easternAlphabets[candidate] ?? ''))
}

function usesOnly(text: string, alphabet: string): boolean {
  // The range has the accented Latin letters, and the lone accents that "²" and "½" become in windows-1250.
  return !new RegExp(`(?![${alphabet}×÷])[\\u00c0-\\u02dd]`, 'i').test(text)
}
