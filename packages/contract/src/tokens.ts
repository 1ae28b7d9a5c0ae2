/** The rights that the owner can give to a token. Every token may also read everything that has no personal data. */
export const tokenPermissions = ['orders', 'stock', 'read'] as const
export type TokenPermission = (typeof tokenPermissions)[number]

/** The name of the owner's token, which no other token may have. The owner's token is stored in a file of its own. */
export const ownerTokenName = 'admin'

/** How many tokens a shop may have. Tokens are for programs and for people who help in the shop, not for customers. */
export const maxTokens = 1000
export const maxGracePeriodSeconds = 30 * 24 * 60 * 60
