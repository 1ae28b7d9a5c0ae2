import { hash } from 'node:crypto'
import type { MailAccount } from '@bazaar/contract'
import type { SendMailOptions } from 'nodemailer'
import type { StoreSettings } from '../../storage/stored-settings.ts'
import type { RenderedEmail } from '../templates/layout.ts'

type SenderSettings = Pick<StoreSettings, 'name' | 'contactEmail'>

export interface EnvelopeAccount {
  readonly mailAccount: MailAccount | null
  readonly settings: SenderSettings
}

export interface Envelope {
  /** The same for every attempt to send this email. */
  readonly id: string
  readonly to: { readonly name: string; readonly address: string }
  readonly content: RenderedEmail
}

export function getContactAddress({ from }: MailAccount, { contactEmail }: SenderSettings): string {
  return contactEmail ?? from
}

export function toMailOptions(
  { id, to, content }: Envelope,
  account: MailAccount,
  settings: SenderSettings,
): SendMailOptions {
  const name = toOneLine(settings.name)

  // After a crash, an email may be sent twice, and mail programs show only one of two with the same Message-ID. It's a
  // hash because `id` contains the buyer's secret link.
  const messageId = `<${hash('sha256', id).slice(0, 32)}@${account.from.split('@').at(-1)}>`

  return {
    from: { name, address: account.from },
    replyTo: { name, address: getContactAddress(account, settings) },
    to: { name: toOneLine(to.name), address: to.address },
    subject: toOneLine(content.subject),
    text: content.text,
    html: content.html,
    attachments: content.images.map(({ cid, contentType, bytes }) => ({
      cid,
      contentType,
      content: bytes,
      filename: `${cid}.${contentType.split('/')[1]}`,
    })),
    messageId,
    // This keeps out-of-office replies away (RFC 3834).
    headers: { 'Auto-Submitted': 'auto-generated' },
  }
}

function toOneLine(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ').trim()
}
