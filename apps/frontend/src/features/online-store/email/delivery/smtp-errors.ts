import type { EmailFailureReason, MailErrorCause } from '@bazaar/contract'
import type { EmailFailure } from '../outbox/outbox.ts'

/** The members that Nodemailer adds to its errors. */
interface SmtpError extends Error {
  readonly code?: string
  /** Node's own code, which Nodemailer replaces in `code`. */
  readonly originalCode?: string
  readonly syscall?: string
  readonly timeoutType?: string
  readonly command?: string
  readonly responseCode?: number
  readonly response?: string
}

/** RFC 5321, 4.2.3, and RFC 4954, 6. */
const serviceClosingCode = 421
const loginReplyCodes = [530, 534, 535, 538]

const tlsCodePattern = /CERT|TLS|SSL|SIGNATURE|EPROTO/

// Providers use 550 for a daily limit and for a wrong sender too, so only the text tells these from a bad recipient.
const recipientPattern = /\b[45]\.(1\.[1-36]|2\.[123])\b/
const unknownUserPattern = /\b5\.1\.1\b|no such user|user unknown|unknown user/i
const policyPattern = /\b5\.7\.\d+\b/
const limitPatterns = [
  /\b5\.4\.5\b|ratelimit|too many (messages|e?mails)|sender throttled|sending rate exceeded|send limit exceeded/i,
  /\b(daily|hourly|sending|rate|submission)\b.{0,30}(limit|quota)/i,
]
const loginPattern =
  /auth\w* (is )?required|not authenticated|relay(ing)? (access )?(denied|not permitted)|unable to relay/i
const failedLoginPattern = /authentication (failed|(is )?required)|not authenticate/i
const passwordPattern = /^535\b|password|credentials/i
const blockedLoginPattern = /disabled|not enabled|locked|suspended|too many|\bIP\b/i
const senderPatterns = [
  /\b5\.1\.[78]\b|sender (address )?(is )?(rejected|not|denied|verify)|SendAsDenied|not verified|from address/i,
  /(sending|outgoing mail( from)?) +(is |has been )?(paused|suspended|disabled)|OutboundSpam|client host/i,
]
const tryLaterPatterns = [
  /\b(later|tomorrow|temporarily)\b|temporary (\w+ )?(failure|error|problem)/i,
  /(try again|retry) (in\b|after (\d|an? |some ))/i,
]
const sizePattern = /\b5\.(2\.3|3\.4)\b|too (big|large|long)|(message|file|maximum) (size|length)/i
const contentPattern = /\b(spam|spamassassin|unsolicited|content|virus|malware)\b/i

const descriptions: Record<EmailFailureReason, string> = {
  'recipient-rejected': "The mail server rejected the recipient's address",
  'message-rejected': 'The mail server rejected the email',
  'no-address': 'The order has no email address',
  expired: "The email couldn't be sent for a week",
  deferred: 'The mail server is refusing emails for now',
  'login-failed': 'The mail server refused the login',
  'sender-rejected': "The mail server doesn't let this account send from its address",
  'limit-reached': 'The email account has reached its sending limit',
  unreachable: "The mail server can't be reached",
}

export function classifySmtpError(error: unknown): EmailFailure {
  return { reason: findReason(error as SmtpError), code: (error as SmtpError).responseCode }
}

/** Like `classifySmtpError`, but also tells apart the ways in which a connection or a login fails. */
export function findMailErrorCause(error: unknown): MailErrorCause {
  const { code, originalCode = '', syscall, timeoutType, responseCode = 0, response = '' } = error as SmtpError

  if (['ENOTFOUND', 'EAI_AGAIN', 'ENODATA'].includes(originalCode)) return 'unknown-host'
  if (timeoutType === 'CONNECT_TIMEOUT') return 'connect-timeout'
  if (originalCode === 'ETIMEDOUT' && syscall === 'connect') return 'connect-timeout'
  if (code === 'ETLS' || timeoutType === 'UPGRADE_TIMEOUT' || tlsCodePattern.test(originalCode)) return 'tls-failed'

  // If the server hangs up during the TLS handshake, Node reports a reset that names no system call.
  if (originalCode === 'ECONNRESET' && syscall === undefined) return 'tls-failed'

  // A server that refuses the shop before it signs in has been reached, and only its reply says what to correct.
  const reason = findReason(error as SmtpError)
  if (reason === 'unreachable' && responseCode >= 500) return 'message-rejected'
  if (reason !== 'login-failed' || responseCode === 0) return reason

  // Providers also refuse the right password, such as from an unknown IP address or after too many attempts.
  if (blamesCredentials(responseCode, cleanReply(response))) return reason
  return responseCode < 500 ? 'deferred' : 'message-rejected'
}

function blamesCredentials(responseCode: number, reply: string): boolean {
  if (blockedLoginPattern.test(reply)) return false
  if (responseCode >= 500) return failedLoginPattern.test(reply) || passwordPattern.test(reply)

  // Some providers answer a wrong password with a temporary code, which otherwise means that they couldn't check it.
  return failedLoginPattern.test(reply) && !tryLaterPatterns.some(pattern => pattern.test(reply))
}

/** Whether the failure would hit every email, so that the queue has to wait. */
export function isAccountFailure({ reason }: EmailFailure): boolean {
  return ['login-failed', 'sender-rejected', 'limit-reached', 'unreachable'].includes(reason)
}

/** Whether sending the same email again would fail again. */
export function isPermanentFailure(failure: EmailFailure): boolean {
  return !isAccountFailure(failure) && failure.reason !== 'deferred'
}

export function describeFailure({ reason, code }: EmailFailure): string {
  return code === undefined ? `${descriptions[reason]}.` : `${descriptions[reason]} (SMTP ${code}).`
}

/** Returns Nodemailer's message. A blocked port drops packets, so a connection that times out gets a hint. */
export function quoteSmtpError(error: unknown): string {
  const { message } = error as SmtpError
  if (findMailErrorCause(error) !== 'connect-timeout') return message

  const fix = 'Try another port, or ask your provider to open it.'
  return `${message}. Some hosting providers block ports 25, 465 or 587. ${fix}`
}

function findReason({ code, command, message, responseCode, response = '' }: SmtpError): EmailFailureReason {
  const reply = cleanReply(response)
  const isAboutRecipient = recipientPattern.test(reply)
  const isAboutAccount = (...patterns: RegExp[]) => !isAboutRecipient && patterns.some(pattern => pattern.test(reply))

  if (isAboutAccount(...limitPatterns)) return 'limit-reached'
  if (code === 'EAUTH' || loginReplyCodes.includes(responseCode ?? 0)) return 'login-failed'
  if ((code !== 'EENVELOPE' && code !== 'EMESSAGE') || responseCode === serviceClosingCode) return 'unreachable'

  // Without a reply, Nodemailer itself has refused an address or the size. Only its message says which address.
  if (responseCode === undefined && /^Invalid sender/.test(message)) return 'sender-rejected'
  if (responseCode === undefined) return code === 'EENVELOPE' ? 'recipient-rejected' : 'message-rejected'
  if (responseCode < 500) return command === 'MAIL FROM' ? 'unreachable' : 'deferred'

  if (isAboutAccount(loginPattern)) return 'login-failed'
  if (command === 'MAIL FROM' || isAboutAccount(...senderPatterns)) return 'sender-rejected'
  if (tryLaterPatterns.some(pattern => pattern.test(reply))) return 'deferred'
  if (unknownUserPattern.test(reply) && (isAboutRecipient || command === 'RCPT TO')) return 'recipient-rejected'

  // Servers often apply their rules about the account only once they have a recipient (RFC 3463, 3.8).
  if (command === 'RCPT TO') return policyPattern.test(reply) ? 'deferred' : 'recipient-rejected'

  // The server has accepted the address by now. Any other refusal may be the account's, which the seller can fix.
  return sizePattern.test(reply) || contentPattern.test(reply) ? 'message-rejected' : 'deferred'
}

/** Joins a reply's lines, and removes links and email and IP addresses, which say nothing about the cause. */
function cleanReply(response: string): string {
  return response.replaceAll(/\s*\n\d{3}[ -](\d\.\d+\.\d+ )?/g, ' ').replaceAll(/\S+@\S+|https?:\S+|\d+(\.\d+){3}/g, '')
}
