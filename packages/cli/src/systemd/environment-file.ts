/** The service's root-only environment file, in the format of `EnvironmentFile=` in systemd.exec(5). */
import { formatEnvironmentLine } from '@bazaar/cluster'

export const serviceEnvironmentFile = '/etc/bazaar.env'

/** Variables by name. In a set of changes, an empty value removes the variable. */
export type Variables = Readonly<Record<string, string>>

const quotedPart = String.raw`'[^']*'|"(?:\\[^]|[^"\\])*"`

/** A value is any number of quoted parts, which may span lines, and then unquoted text up to the end of the line. */
const assignmentPattern = new RegExp(
  String.raw`^[ \t]*(\w+)[ \t]*=[ \t]*((?:(?:${quotedPart})[ \t]*)*)((?:\\[^]|[^\\\n])*)\n?`,
  'gm',
)

/** Returns the variables as systemd reads them: the last assignment wins. */
export function parseEnvironmentFile(text: string): Variables {
  const assignments = [...text.matchAll(assignmentPattern)].map(([, name, quoted = '', unquoted = '']) => {
    const parts = quoted.match(new RegExp(quotedPart, 'g')) ?? []
    return [name, parts.map(unquote).join('') + unescapeText(unquoted.trimEnd(), /\\([\s\S])/g)]
  })

  return Object.fromEntries(assignments)
}

/** Applies the changes in place and appends new variables. Comments and all other lines stay as they are. */
export function updateEnvironmentFile(text: string, changes: Variables): string {
  const saved = parseEnvironmentFile(text)
  const pending = new Map(Object.entries(changes).filter(([name, value]) => value !== (saved[name] ?? '')))
  const changedNames = new Set(pending.keys())

  const takeLine = (name: string) => {
    const value = pending.get(name)
    pending.delete(name)
    return value ? formatEnvironmentLine(name, value) : ''
  }

  const updated = text.replace(assignmentPattern, (line, name) => (changedNames.has(name) ? takeLine(name) : line))
  const separator = updated === '' || updated.endsWith('\n') ? '' : '\n'
  return updated + separator + [...pending.keys()].map(takeLine).join('')
}

function unquote(part: string): string {
  const content = part.slice(1, -1)
  return part.startsWith("'") ? content : unescapeText(content, /\\(["\\`$\n])/g)
}

/** A backslash before a newline joins two lines. */
function unescapeText(text: string, escapePattern: RegExp): string {
  return text.replace(escapePattern, (_, character) => (character === '\n' ? '' : character))
}
