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
  tr: 'âçğıîöşûü',
}

/** Matches accented Latin letters. It also matches "˛" and "˝", which is how windows-1250 reads "²" and "½". */
const accentedPattern = /(?![×÷])[\u00c0-\u02dd]/g

/** Names such as "Pokémon" bring these into any language. Their bytes are the same in windows-1250, 1252, and 1254. */
const borrowedLetters = 'äéöü'

export function fitsWesternLanguage(text: string): boolean {
  const letters = findAccentedLetters(text)
  return Object.values(westernAlphabets).some(alphabet => letters.every(letter => alphabet.includes(letter)))
}

export function fitsLanguage(text: string, language: string): boolean {
  const letters = findAccentedLetters(text)
  const unborrowed = letters.filter(letter => !borrowedLetters.includes(letter))

  // Ignore borrowed letters if over 75% of the letters are others. If not, they belong to the list's own language.
  const relevant = unborrowed.length > letters.length * 0.75 ? unborrowed : letters

  // The detector often calls Polish Hungarian.
  const candidates = language === 'hu' ? ['hu', 'pl'] : [language]
  return candidates.some(candidate => relevant.every(letter => easternAlphabets[candidate]?.includes(letter)))
}

function findAccentedLetters(text: string): string[] {
  return text.toLowerCase().match(accentedPattern) ?? []
}
