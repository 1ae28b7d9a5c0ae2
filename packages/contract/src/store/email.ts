// The admin imports this file, so it has no schemas, which would add their library to the bundle.

/** The emails that a buyer can get about an order. The first two are for a pending and a failed bank debit. */
export const emailKinds = [
  'received',
  'payment-failed',
  'confirmation',
  'shipped',
  'pickup',
  'refunded',
  'canceled',
  'withdrawal',
  'message',
] as const

export type EmailKind = (typeof emailKinds)[number]

/** The most characters in a message that staff write to a customer. */
export const maxMessageLength = 2000

/** Why an email wasn't sent. The first five concern one email, and the others the whole email account. */
export const emailFailureReasons = [
  'recipient-rejected',
  'message-rejected',
  'no-address',
  'expired',
  'deferred',
  'login-failed',
  'sender-rejected',
  'limit-reached',
  'unreachable',
] as const

export type EmailFailureReason = (typeof emailFailureReasons)[number]

/**
 * Why the test of an email account failed. The outbox stores the last three as `unreachable`. It stores every refused
 * login as `login-failed`, but a test reports that only if the reply blames the user name or password.
 */
export type MailErrorCause = EmailFailureReason | 'unknown-host' | 'connect-timeout' | 'tls-failed'

/**
 * What a seller has to know about a provider:
 * - `app-password`: it needs an app password instead of the account's own.
 * - `daily-limit`: it sends about `dailyLimit` emails a day, and then blocks the account for up to 24 hours.
 * - `enable-smtp`: sending with a password is off until it's turned on in the provider's settings.
 * - `smtp-credentials`: the user name and password are special SMTP credentials from the provider's dashboard.
 * - `unsupported`: it doesn't accept passwords over SMTP at all.
 */
export type MailCaveat = 'app-password' | 'daily-limit' | 'enable-smtp' | 'smtp-credentials' | 'unsupported'

export interface MailPreset {
  readonly name: string
  readonly host: string
  readonly port: number
  /** The domains of the provider's own addresses, by which a form can suggest it. */
  readonly domains: readonly string[]
  readonly caveats: readonly MailCaveat[]
  readonly dailyLimit?: number
}

/** The SMTP servers of common providers. They use port 587, because hosts such as Hetzner block 465. */
export const mailPresets: readonly MailPreset[] = [
  {
    name: 'Gmail',
    host: 'smtp.gmail.com',
    port: 587,
    domains: ['gmail.com', 'googlemail.com'],
    caveats: ['app-password', 'daily-limit'],
    dailyLimit: 500,
  },
  {
    name: 'iCloud Mail',
    host: 'smtp.mail.me.com',
    port: 587,
    domains: ['icloud.com', 'me.com', 'mac.com'],
    caveats: ['app-password', 'daily-limit'],
    dailyLimit: 1000,
  },
  { name: 'Fastmail', host: 'smtp.fastmail.com', port: 587, domains: ['fastmail.com'], caveats: ['app-password'] },
  { name: 'GMX', host: 'mail.gmx.net', port: 587, domains: ['gmx.de', 'gmx.net'], caveats: ['enable-smtp'] },
  { name: 'WEB.DE', host: 'smtp.web.de', port: 587, domains: ['web.de'], caveats: ['enable-smtp'] },
  { name: 'mailbox.org', host: 'smtp.mailbox.org', port: 587, domains: ['mailbox.org'], caveats: [] },
  { name: 'Posteo', host: 'posteo.de', port: 587, domains: ['posteo.de', 'posteo.net'], caveats: [] },
  { name: 'Brevo', host: 'smtp-relay.brevo.com', port: 587, domains: [], caveats: ['smtp-credentials'] },
  { name: 'Postmark', host: 'smtp.postmarkapp.com', port: 587, domains: [], caveats: ['smtp-credentials'] },
  { name: 'Microsoft 365', host: 'smtp.office365.com', port: 587, domains: [], caveats: ['enable-smtp'] },
  {
    name: 'Outlook.com',
    host: 'smtp-mail.outlook.com',
    port: 587,
    domains: ['outlook.com', 'outlook.de', 'hotmail.com', 'hotmail.de', 'live.com'],
    caveats: ['unsupported'],
  },
]
