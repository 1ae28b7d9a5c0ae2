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

/** The accented Latin letters, and "˛" and "˝", which are "²" and "½" misread as windows-1250. */
const accentedPattern = /(?![×÷])[\u00c0-\u02dd]/g

/** These are the same in all three encodings, and foreign names such as "Pokémon" bring them into any language. */
const borrowedLetters = 'äéöü'

export function fitsWesternLanguage(text: string): boolean {
  const letters = findAccentedLetters(text)
  return Object.values(westernAlphabets).some(alphabet => letters.every(letter => alphabet.includes(letter)))
}

export function fitsLanguage(text: string, language: string): boolean {
  const letters = findAccentedLetters(text)
  const unborrowed = letters.filter(letter => !borrowedLetters.includes(letter))

  // If half or more are borrowed letters, they don't come from a few foreign names, so they must fit too.
  const relevant = unborrowed.length > letters.length / 2 ? unborrowed : letters

  // The detector often calls Polish Hungarian.
  const candidates = language === 'hu' ? ['hu', 'pl'] : [language]
  return candidates.some(candidate => relevant.every(letter => easternAlphabets[candidate]?.includes(letter)))
}

function findAccentedLetters(text: string): string[] {
  return text.toLowerCase().match(accentedPattern) ?? []
}
