import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { decode, encode } from '@jridgewell/sourcemap-codec'

const nonAsciiPattern = /[^\0-\x7f]/

/**
 * Rewrites a bundle in ASCII, and keeps its source map right. A process keeps its bundle's text in memory, at two bytes
 * a character if it has even one beyond Latin-1. esbuild escapes strings and names, but not regular expressions,
 * comments, or tagged templates. Only a pattern's `source` and a template's `raw` text show the difference.
 *
 * @param {string} path
 */
export function escapeBundle(path) {
  const lines = readFileSync(path, 'utf8').split('\n')
  writeFileSync(path, lines.map(escapeText).join('\n'))

  const mapPath = `${path}.map`
  if (!existsSync(mapPath)) return

  /** @type {{ mappings: string }} */
  const sourceMap = JSON.parse(readFileSync(mapPath, 'utf8'))
  const mappings = sourceMap.mappings.split(';').map((mapping, index) => moveColumns(mapping, lines[index] ?? ''))
  writeFileSync(mapPath, JSON.stringify({ ...sourceMap, mappings: mappings.join(';') }))
}

/**
 * Returns a line's part of the source map, with the columns that its code has after escaping.
 *
 * @param {string} mapping
 * @param {string} line
 */
function moveColumns(mapping, line) {
  if (!nonAsciiPattern.test(line)) return mapping

  const [segments = []] = decode(mapping)
  for (const segment of segments) segment[0] = escapeText(line.slice(0, segment[0])).length
  return encode([segments])
}

/** @param {string} text */
function escapeText(text) {
  if (!nonAsciiPattern.test(text)) return text

  // A backslash before the character becomes part of the escape, unless it's the second of a pair.
  return text.replace(/\\\\|\\?([^\0-\x7f])/g, (match, character) =>
    character === undefined ? match : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
