import Type, { type Static } from 'typebox'
import { strictObject } from '../api/api.ts'
import { languageCodes } from '../util/languages.ts'
import { member, optional, Timestamp } from '../util/schema.ts'
import { emailFailureReasons, emailKinds } from './email.ts'

export const OrderEmail = Type.Object(
  {
    kind: member(
      Type.Enum(emailKinds),
      'What the email is about. `received` and `payment-failed` are for bank debits.',
    ),
    status: member(Type.Enum(['queued', 'sent', 'failed']), '`sent` means that your mail server has accepted it.'),
    at: member(Timestamp, 'When the email was queued, was sent, or failed.'),
    error: optional(Type.String(), 'Why it failed, in English.'),
    reason: optional(Type.Enum(emailFailureReasons), 'Why it failed, as a code.'),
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
