import { frontendSettings } from '@bazaar/contract'
import { commonEnvSchema, readConfig, readSettingsFromEnv } from '@bazaar/service'
import Type from 'typebox'

const Environment = Type.Object({
  ...commonEnvSchema,
  /** The number of listening sockets inherited from the parent, starting at descriptor 3. Overrides host and port. */
  BAZAAR_INHERITED_SOCKETS: Type.Integer({ minimum: 0, default: 0 }),
  /** 1 if the shop sells its own products instead of the samples. */
  BAZAAR_OWN_PRODUCTS: Type.Integer({ minimum: 0, maximum: 1, default: 0 }),
  /** The name of the supervisor's socket, which lets the admin kill processes. Empty if that isn't allowed. */
  BAZAAR_SUPERVISOR: Type.String({ default: '' }),
  /** 1 for a classroom demo, in which students take part with their phones and may kill replicas. */
  BAZAAR_CLASS: Type.Integer({ minimum: 0, maximum: 1, default: 0 }),
  BAZAAR_STRIPE_URL: Type.String({ default: 'https://api.stripe.com' }),
  /** A one-time sign-in link for the owner, in the format of `formatSignInDigest`. Empty if there is none. */
  BAZAAR_SIGN_IN_DIGEST: Type.String({ default: '' }),
  /** The owner's token, if they chose one. Otherwise, it's read from the `admin-token` file. */
  ADMIN_TOKEN: Type.Optional(
    Type.String({ pattern: '^[\\x21-\\x7e]+$', expected: 'visible ASCII characters', writeOnly: true }),
  ),
})

export function readFrontendConfig(environment: Readonly<Record<string, string | undefined>> = process.env) {
  const settings = readSettingsFromEnv(environment, frontendSettings)
  const { tlsCert: cert, tlsKey: key } = settings
  const isTlsConfigured = cert !== '' && key !== ''
  const keyPair = isTlsConfigured ? { cert, key } : null

  return { ...readConfig(Environment, environment), ...settings, keyPair }
}
