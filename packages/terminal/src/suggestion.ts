import { isWithinEditDistance } from './edit-distance.ts'

/** A word up to this long gets only one edit, because two would turn it into an unrelated name. */
const shortWordLength = 5
const minPrefixLength = 3

/** Advises on an unknown command or option: the names that are closest to it, or else where to find them all. */
export function suggestName(typed: string, names: readonly string[], fallback = 'see --help'): string {
  const word = normalize(typed)
  const rules: ((name: string) => boolean)[] = [
    name => name === word,
    name => word.length > 1 && isWithinEditDistance(word, name, 1),
    name => word.length >= minPrefixLength && name.startsWith(word),
    name => word.length > shortWordLength && isWithinEditDistance(word, name, 2),
  ]

  for (const isClose of rules) {
    const matches = names.filter(name => isClose(normalize(name)))
    if (matches.length > 0) return `did you mean ${matches.join(' or ')}?`
  }

  return fallback
}

function normalize(name: string): string {
  return name.toLowerCase().replaceAll(/[-_]/g, '')
}
