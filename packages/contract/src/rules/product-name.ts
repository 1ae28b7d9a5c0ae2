/** Invisible characters: soft hyphens, zero-width spaces, byte order marks, and text direction marks. */
const invisiblePattern = /[\u00ad\u061c\u180e\u200b\u200e\u200f\u202a-\u202e\u2060-\u206f\ufeff]/g

/** Scripts in which zero-width joiners have no visible effect. */
const nonJoiningScripts = '\\p{ASCII}\\p{Script=Latin}\\p{Script=Greek}\\p{Script=Cyrillic}\\p{Script=Han}'
const joiners = '[\u200c\u200d]+'

/**
 * Matches joiners next to such a script or at either end of the text. Joiners within emoji are kept. The character
 * before them is captured, because this file is part of the client, and Safari before 16.4 has no lookbehind.
 */
const redundantJoinerPattern = new RegExp(
  `(^|[${nonJoiningScripts}])${joiners}|${joiners}(?![^${nonJoiningScripts}])`,
  'gu',
)

const asciiPattern = /^[\0-\x7f]*$/

/** Matches trimmed ASCII names. Most names are like this and need no normalization. */
const plainNamePattern = /^[\x21-\x7e](?:[\x20-\x7e]*[\x21-\x7e])?$/

/**
 * Normalizes a product name, however it was typed or pasted: Unicode NFC, plain spaces, trimmed, and no invisible
 * characters. The result may still be an invalid `Name`.
 */
export function normalizeProductName(text: string): string {
  if (plainNamePattern.test(text)) return text

  const visible = text.replace(invisiblePattern, '').replace(/\p{Z}/gu, ' ').normalize('NFC')
  // Removing a joiner can put a combining accent next to its letter, so a second NFC pass has to merge the two.
  return visible.replace(redundantJoinerPattern, '$1').normalize('NFC').trim()
}

/** Whether a normalized name is `.` or `..`. No product can have it, because URLs treat it as a relative path. */
export const isRelativePath = (name: string): boolean => name === '.' || name === '..'

/** Lowercases the text and strips its accents. */
export function normalizeForSearch(text: string): string {
  const lowercase = text.toLowerCase()
  return asciiPattern.test(lowercase) ? lowercase : lowercase.normalize('NFKD').replaceAll(/\p{M}/gu, '').toLowerCase()
}

/** Extracts `8812` from an order reference like `WEB-8812`, so that a search for the number alone finds the order. */
export const extractReferenceNumber = (reference: string): string | undefined => /\D(\d{3,})\D*$/.exec(reference)?.[1]

/** Characters that break a line, move a terminal's cursor, or change the text direction. Input may contain them. */
export const unsafeCharacterPattern = /[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu

interface TitledProduct {
  readonly name: string
  readonly title?: string | null | undefined
}

/** Finds a product by its title, for API clients that send the title instead of the product's unique `name`. */
export class TitleIndex<Item extends TitledProduct> {
  /** The products by title; null for a title that several products share. Built lazily by `find`. */
  #byTitle: Map<string, Item | null> | null = null

  /** Call this when a product is added, retitled, activated, or deactivated. */
  invalidate(): void {
    this.#byTitle = null
  }

  /** The listed product with this title; undefined if there is none or more than one. */
  find(title: string, listProducts: () => Iterable<Item>): Item | undefined {
    if (this.#byTitle === null) {
      this.#byTitle = new Map()
      for (const item of listProducts()) {
        if (!item.title) continue

        const key = normalizeProductName(item.title)
        this.#byTitle.set(key, this.#byTitle.has(key) ? null : item)
      }
    }

    return this.#byTitle.get(normalizeProductName(title)) ?? undefined
  }
}
