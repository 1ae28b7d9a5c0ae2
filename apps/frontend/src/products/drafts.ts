import type { CatalogChange } from '@bazaar/contract'

/** The SKUs that callers without a token must not see. The online store provides this, since it has the listings. */
export interface Drafts {
  readonly size: number
  /** The log index at which a SKU last became a draft or was published. */
  readonly changedAtIndex: number
  /** Takes a product's own name, not its title. */
  has(name: string): boolean
  /**
   * Returns what the public has to be told about the log entries after `after`, up to `upTo`: the state of each product
   * that was published, and a removal of each public product that became a draft.
   */
  listChanges(after: number, upTo: number): Promise<CatalogChange[]>
  /** Returns a value that changes whenever a product is added, restored, or published, or becomes a draft. */
  readRevision(): Promise<string>
  /** Starts to keep track of which products are public. Without this, `listChanges` may lack removals. */
  watch(): void
}

export const noDrafts: Drafts = {
  size: 0,
  changedAtIndex: 0,
  has: () => false,
  listChanges: async () => [],
  readRevision: async () => '',
  watch: () => {},
}
