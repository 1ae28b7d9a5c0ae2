/** Quotes text that a shell wouldn't read as one word. People copy commands from messages, so they have to work. */
export function shellQuote(text: string): string {
  return /^[\w./:-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`
}

/** Decodes part of a URL. Text that isn't valid percent-encoding, such as `100%sure`, was meant literally. */
export function decodeOrKeep(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/** Counts code points, as the API's limits do. `length` counts most emojis and some Chinese characters twice. */
export function countCharacters(text: string): number {
  return [...text].length
}

/** Returns the first `count` characters. Unlike `slice`, it never splits a surrogate pair. */
export function takeCharacters(text: string, count: number): string {
  return text.length <= count ? text : [...text].slice(0, count).join('')
}

/** Shortens text to `maxLength` characters, including an ellipsis. Never splits a surrogate pair. */
export function truncate(text: string, maxLength: number): string {
  const characters = [...text]
  return characters.length > maxLength ? `${characters.slice(0, maxLength - 1).join('')}…` : text
}
