import { frontendSettings } from '@bazaar/contract'
import { commonEnvSchema, readConfig, readSettingsFromEnv } from '@bazaar/service'
import Type from 'typebox'

const Environment = Type.Object({
  ...commonEnvSchema,
  /** The number of listening sockets inherited from the parent, starting at file descriptor 3. Overrides host and port. */
  BAZAAR_INHERITED_SOCKETS: Type.Integer({ minimum: 0, default: 0 }),
  BAZAAR_OWN_PRODUCTS: Type.Integer({ minimum: 0, maximum: 1, default: 0 }),
  /** The name of the supervisor's socket, through which the web UI kills processes; empty if the web UI may not kill any. */
  BAZAAR_SUPERVISOR: Type.String({ default: '' }),
  /** 1 for a classroom demo, in which students take part with their phones and may kill replicas. */
  BAZAAR_CLASS: Type.Integer({ minimum: 0, maximum: 1, default: 0 }),
  BAZAAR_STRIPE_URL: Type.String({ default: 'https://api.stripe.com' }),
  /** The owner's token, if the owner has chosen one. Otherwise, the token is in the file `admin-token`. */
  ADMIN_TOKEN: Type.Optional(
    Type.String({ pattern: '^[\\x21-\\x7e]+$', description: 'visible ASCII characters', writeOnly: true }),
  ),
})

export function readFrontendConfig(environment: Readonly<Record<string, string | undefined>> = process.env) {
  const settings = readSettingsFromEnv(environment, frontendSettings)
  const { tlsCert: cert, tlsKey: key } = settings
  const keyPair = cert === '' || key === '' ? null : { cert, key }
  return { ...readConfig(Environment, environment), ...settings, keyPair }
}
