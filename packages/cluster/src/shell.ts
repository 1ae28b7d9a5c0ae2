/** Quotes a text if a shell would not read it as one word. People copy commands from messages, so these must work. */
export function shellQuote(text: string): string {
  return /^[\w./:-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`
}

const called = process.env.BAZAAR_CALLED ?? 'bazaar'

/** What users should type to run this program, for hints in messages. In an npm project, that takes `npx`. */
export const bazaarCommand = /node_modules\/\.bin\/bazaar$/.test(called) ? 'npx --no -- bazaar' : shellQuote(called)

/** Builds a command line with `--data` for the user to copy, such as `bazaar up --data ./data`. */
export function formatShopCommand(data: string, words: string): string {
  return `${bazaarCommand} ${words} --data ${shellQuote(data)}`
}
