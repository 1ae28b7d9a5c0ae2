import Type, { type Static } from 'typebox'
import { strictObject } from '../api/fields.ts'
import { languageCodes } from '../util/languages.ts'
import { member, optional, Timestamp } from '../util/schema.ts'
import { emailFailureReasons, emailKinds, maxMessageLength } from './email.ts'

export const OrderEmail = Type.Object(
  {
    kind: member(
      Type.Enum(emailKinds),
      'What the email is about. `received` and `payment-failed` are for bank debits, and staff write a `message`.',
    ),
    status: member(Type.Enum(['queued', 'sent', 'failed']), '`sent` means that your mail server has accepted it.'),
    at: member(Timestamp, 'When the email was queued, was sent, or failed.'),
    error: optional(Type.String(), 'Why it failed, in English.'),
    reason: optional(Type.Enum(emailFailureReasons), 'Why it failed, as a code.'),
    text: optional(Type.String(), 'What staff wrote in a `message`, until the buyer is erased.'),
  },
  { title: 'OrderEmail', examples: [{ kind: 'confirmation', status: 'sent', at: '2026-12-20T17:02:43.000Z' }] },
)

export type OrderEmail = Static<typeof OrderEmail>

export const EmailPreview = Type.Object(
  {
    subject: member(Type.String({ examples: ['Order 13 is confirmed'] }), 'The subject line.'),
    text: member(Type.String({ examples: ['Thank you for your order.'] }), 'The body as plain text.'),
  },
  { title: 'EmailPreview' },
)

export type EmailPreview = Static<typeof EmailPreview>

export const SampleEmail = Type.Object({
  ...EmailPreview.properties,
  html: member(Type.String({ examples: ['<p>Thank you for your order.</p>'] }), 'The body as HTML.'),
})

export type SampleEmail = Static<typeof SampleEmail>

export const SampleEmailQuery = strictObject({
  language: optional(Type.Enum(languageCodes), "The email's language. Defaults to `en`."),
})

export type SampleEmailQuery = Static<typeof SampleEmailQuery>

export const TestEmailResult = Type.Object({
  to: member(Type.String({ examples: ['shop@band.example'] }), 'The address that the email was sent to.'),
})

export type TestEmailResult = Static<typeof TestEmailResult>

export const ResendRequest = Type.Object({
  kind: optional(Type.Enum(emailKinds), 'Also repeats the latest email of this kind, even if it was sent.'),
})

export type ResendRequest = Static<typeof ResendRequest>

export const ResendResult = Type.Object({
  orders: member(Type.Integer({ minimum: 0, examples: [2] }), 'How many orders had a failed email.'),
})
export type ResendResult = Static<typeof ResendResult>

const maxOrdersPerMessageRequest = 500

export const MessageRequest = strictObject({
  text: Type.String({
    pattern: `^([^\\p{Cc}\\p{Cs}]|[\\n\\r\\t]){0,${maxMessageLength}}$`,
    expected: `text of at most ${maxMessageLength} characters`,
  }),
  orders: Type.Array(Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER }), {
    maxItems: maxOrdersPerMessageRequest,
  }),
  preview: optional(Type.Boolean(), 'Saves and sends nothing. The text may then be empty.'),
})

export type MessageRequest = Static<typeof MessageRequest>

/** An order that gets no message. A `duplicate` already has this text, and a `full` one has no room for it. */
export interface SkippedOrder {
  readonly number: number
  readonly reason: 'not-online' | 'voided' | 'erased' | 'no-address' | 'duplicate' | 'full'
}

export interface MessagePreview {
  /** The first recipient's email, or null if there is no recipient. */
  readonly email: EmailPreview | null
  readonly hasMailAccount: boolean
  /** How many emails the mail provider sends in a day, if that is known. */
  readonly dailyLimit?: number | undefined
}

export interface MessageResult {
  readonly skipped: readonly SkippedOrder[]
  readonly preview?: MessagePreview | undefined
}
