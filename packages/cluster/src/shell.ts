/** Quotes text that a shell wouldn't read as one word. People copy commands from messages, so they have to work. */
export function shellQuote(text: string): string {
  return /^[\w./:-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`
}

const invokedAs = process.env.BAZAAR_CALLED ?? 'bazaar'

/** What users should type to run this program, for hints in messages. In an npm project, that takes `npx`. */
export const bazaarCommand = /node_modules\/\.bin\/bazaar$/.test(invokedAs)
  ? 'npx --no -- bazaar'
  : shellQuote(invokedAs)

/** Builds a command line with `--data` for the user to copy, such as `bazaar up --data ./data`. */
export function formatShopCommand(dataDir: string, command: string): string {
  return `${bazaarCommand} ${command} --data ${shellQuote(dataDir)}`
}
