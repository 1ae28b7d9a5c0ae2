/** Invisible characters: soft hyphens, zero-width spaces, byte-order marks, and marks that change the direction of text. */
const invisible = /[\u00ad\u061c\u180e\u200b\u200e\u200f\u202a-\u202e\u2060-\u206f\ufeff]/g

/** Matches zero-width joiners that have no visible effect, such as those next to Latin letters. Joiners within emoji stay. */
const idleJoiners = new RegExp(
  ['(?<![^X])[\u200c\u200d]+', '[\u200c\u200d]+(?![^X])']
    .join('|')
    .replaceAll('X', '\\p{ASCII}\\p{Script=Latin}\\p{Script=Greek}\\p{Script=Cyrillic}\\p{Script=Han}'),
  'gu',
)

const ascii = /^[\0-\x7f]*$/

/** Matches ASCII names without spaces at the ends. Most names are like this, and `productName` does not change them. */
const usual = /^[\x21-\x7e](?:[\x20-\x7e]*[\x21-\x7e])?$/

/** Normalizes a product's name: Unicode NFC, plain spaces, none at the ends, and no invisible characters. */
export function normalizeProductName(text: string): string {
  if (usual.test(text)) return text
  const visible = text.replace(invisible, '').replace(/\p{Z}/gu, ' ').normalize('NFC')
  // Removing a zero-width joiner can put a combining accent next to its letter, so a second NFC pass has to merge the two.
  return visible.replace(idleJoiners, '').normalize('NFC').trim()
}

/** The text without accents and capitals, for searches. */
export function normalizeForSearch(text: string): string {
  const small = text.toLowerCase()
  return ascii.test(small) ? small : small.normalize('NFKD').replaceAll(/\p{M}/gu, '').toLowerCase()
}

/** Extracts `8812` from an order reference like `WEB-8812`, so that a search for the number alone finds the order. */
export const extractReferenceNumber = (code: string): string | undefined => /\D(\d{3,})\D*$/.exec(code)?.[1]

/** Characters that break a line, move a terminal's cursor or change the text direction. Customers' text may contain them. */
export const unsafeCharacterPattern = /[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu

interface Titled {
  readonly name: string
  readonly title?: string | null | undefined
  readonly isOffSale?: boolean | undefined
}

/** Finds a product by its display title, for API clients that send the title instead of the product's unique `name`. */
export class TitleIndex<Item extends Titled> {
  /** The products on sale by title; null for a title that several products have. `find` fills this map when it needs it. */
  #items: Map<string, Item | null> | null = null

  /** Invalidates the cached title index. Call this when a product is added, changes its title, or goes on or off sale. */
  invalidate(): void {
    this.#items = null
  }

  /** The product on sale with this title; undefined if no product or several have it. */
  find(title: string, all: () => Iterable<Item>): Item | undefined {
    if (this.#items === null) {
      this.#items = new Map()
      for (const item of all()) {
        if (!item.title || item.isOffSale) continue
        const read = normalizeProductName(item.title)
        this.#items.set(read, this.#items.has(read) ? null : item)
      }
    }

    return this.#items.get(normalizeProductName(title)) ?? undefined
  }
}
