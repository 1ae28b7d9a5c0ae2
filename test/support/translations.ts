import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const directory = join(import.meta.dirname, '../../packages/web/src/languages/de')

/** Returns a function that looks up an English string in the German catalogs whose names start with `area`. */
export function createGermanLookup(area: string): (english: string) => string {
  const catalogs = readdirSync(directory)
    .filter(file => file.startsWith(area))
    .map(file => JSON.parse(readFileSync(join(directory, file), 'utf8')))

  return english => catalogs.find(catalog => english in catalog)?.[english] ?? english
}
