/** The permissions that the owner can grant to a token. Any token can also read everything without personal data. */
export const tokenPermissions = ['orders', 'stock', 'read'] as const
export type TokenPermission = (typeof tokenPermissions)[number]

/** The name of the owner's token, which no other token may have. The owner's token is stored in a file of its own. */
export const ownerTokenName = 'admin'

/** How many tokens a shop may have. Tokens are for integrations and staff, not for customers. */
export const maxTokens = 1000

/** How long a rotated token's previous secret may keep working. */
export const maxGracePeriodSeconds = 30 * 24 * 60 * 60
