/** Limits for products and tokens. They are in a file of their own, because the browser needs them, but not the schemas in `api.ts`. */
export const quantityMax = 1_000_000
export const priceMax = 1_000_000
export const nameLengthMax = 255

/** The pattern for names: no control characters, and no half of a surrogate pair, because UTF-8 cannot store such a half. */
export const namePattern = `^[^\\p{Cc}\\p{Cs}]{1,${nameLengthMax}}$`

/** How many products a shop may have, on sale or not. There is a limit because every process keeps all products in memory. */
export const maxProducts = 100_000
export const maxTokenNameLength = 32

/** Matches the names that a token may have. Names that differ only in upper and lower case count as the same. */
export const tokenNamePattern = new RegExp(`^[A-Za-z0-9][A-Za-z0-9._-]{0,${maxTokenNameLength - 1}}$`)
