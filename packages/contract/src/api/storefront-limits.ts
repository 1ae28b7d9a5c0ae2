/** The limits that the storefront needs. They are separate, so that its script doesn't include the others' patterns. */

/** The longest name that the API accepts. It keeps every request and log line small. */
export const maxNameLength = 255

/** Names have no control characters and no lone surrogates, which UTF-8 can't encode. */
export const namePattern = `^[^\\p{Cc}\\p{Cs}]{1,${maxNameLength}}$`

/** The longest text that names the items of a withdrawal. A hundred orders share one record body. */
export const maxWithdrawnItemsLength = 500
